// Package atomicfile writes files atomically and durably. After a crash, a full disk or a power loss, a file has its
// old or its new content, never a part. Once a call returns, the content is on disk.
//
// It replaces one file at a time. agent/install, which writes into Cassandra's
// folders, has its own transaction.
package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Replace creates or replaces a file. It sets mode regardless of the umask; on Windows only the write bit counts. A
// symbolic link is replaced, not followed.
func Replace(path string, data []byte, mode fs.FileMode) error {
	return write(path, data, mode, os.Rename)
}

// Update replaces the content of an existing file, and keeps its mode and owner, and on Linux its ACL and labels. It follows symbolic links.
func Update(path string, data []byte) error {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	old, err := os.Stat(path)
	if err != nil {
		return err
	}
	return write(path, data, old.Mode().Perm(), func(from, to string) error {
		if err := keepOwner(from, old); err != nil {
			return err
		}
		if err := keepAttributes(from, path); err != nil {
			return err
		}
		return os.Rename(from, to)
	})
}

// Create writes a new file. It returns fs.ErrExist if the file exists, even if it was created concurrently.
func Create(path string, data []byte, mode fs.FileMode) error {
	return write(path, data, mode, os.Link) // unlike a rename, a link never overwrites; write removes the temporary name
}

// write writes data to a temporary file beside path, so on the same file system. It syncs the file, then calls name to
// put it in place.
func write(path string, data []byte, mode fs.FileMode, name func(from, to string) error) error {
	dir := filepath.Dir(path)
	f, err := os.CreateTemp(dir, "."+filepath.Base(path)+"-*") // mode 0600 until it is complete
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	_, err = f.Write(data)
	if err = errors.Join(err, f.Chmod(mode), f.Sync(), f.Close()); err != nil {
		return err
	}
	if err := name(f.Name(), path); err != nil {
		return err
	}
	return SyncFolder(dir)
}
