// Package storefs reads and writes keystores and the files of their journal. A new file keeps the owner, mode and
// attributes of the one that it replaces, and is durable before the next step begins.
package storefs

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// Disk makes all changes to files, and calls Gate before each one.
type Disk struct {
	Gate func(do, path string) error
}

// Meta holds the attributes that a new file inherits from the file it replaces.
type Meta struct {
	Mode   fs.FileMode       `json:"mode"`
	UID    int               `json:"uid"`
	GID    int               `json:"gid"`
	Xattrs map[string][]byte `json:"xattrs,omitempty"` // POSIX ACL and SELinux label among them
}

// File is a store file as it is now.
type File struct {
	Data    []byte
	Sum     string // hex SHA-256, empty when absent
	ModTime time.Time
	Meta    Meta
	Exists  bool
}

// Hash returns the SHA-256 of data, in hex.
func Hash(data []byte) string {
	s := sha256.Sum256(data)
	return hex.EncodeToString(s[:])
}

// Read reads a store file; one that is absent is no error.
func Read(path string) (File, error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return File{}, nil
	}
	if err != nil {
		return File{}, err
	}
	defer f.Close()
	st, err := f.Stat()
	if err != nil {
		return File{}, err
	}
	data, err := io.ReadAll(io.LimitReader(f, keystore.MaxSize+1))
	if err != nil {
		return File{}, err
	}
	return File{Data: data, Sum: Hash(data), ModTime: st.ModTime(), Meta: metaOf(path, st), Exists: true}, nil
}

// Stage writes and syncs a complete file, with owner, mode and attributes. path is a temporary name beside the target.
func (d Disk) Stage(path string, data []byte, m Meta) (err error) {
	if err := d.Remove(path); err != nil {
		return err
	}
	if err := d.Gate("create", path); err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer func() {
		if e := f.Close(); err == nil {
			err = e
		}
	}()
	if err := d.Gate("write", path); err != nil {
		return err
	}
	if _, err := f.Write(data); err != nil {
		return err
	}
	if err := d.Gate("owner", path); err != nil {
		return err
	}
	if err := m.apply(path, f); err != nil {
		return err
	}
	if err := d.Gate("sync", path); err != nil {
		return err
	}
	return f.Sync()
}

// Place renames the staged file to the target and sets its modification time. Cassandra's poll must notice that time:
// 4.0 to 4.1.3 compare whole seconds and never load an older file.
func (d Disk) Place(staged, target string, mtime time.Time) error {
	if err := d.Gate("times", staged); err != nil {
		return err
	}
	if err := os.Chtimes(staged, mtime, mtime); err != nil {
		return err
	}
	if err := d.Gate("rename", target); err != nil {
		return err
	}
	if err := os.Rename(staged, target); err != nil {
		return err
	}
	return d.SyncFolder(filepath.Dir(target))
}

// NextModTime returns the modification time for a new file: now, but at least 2 s after previous.
func NextModTime(now, previous time.Time) time.Time {
	if least := previous.Add(2 * time.Second); now.Before(least) {
		return least
	}
	return now
}

// SyncFolder makes the renames in a folder durable.
func (d Disk) SyncFolder(dir string) error {
	if err := d.Gate("sync-folder", dir); err != nil {
		return err
	}
	return atomicfile.SyncFolder(dir)
}

// Mkdir creates a private folder, unless it exists.
func (d Disk) Mkdir(dir string) error {
	if st, err := os.Stat(dir); err == nil && st.IsDir() {
		return nil
	}
	if err := d.Gate("mkdir", dir); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if m := stateMeta(dir); m.UID >= 0 {
		return os.Lchown(dir, m.UID, m.GID)
	}
	return nil
}

// stateMeta is for a new entry of the state folder. Root runs `csm-agent release`, and the agent must still read what that writes.
func stateMeta(path string) Meta {
	m := Meta{Mode: 0o600, UID: -1, GID: -1}
	if os.Geteuid() == 0 {
		m.UID, m.GID = FolderOwner(filepath.Dir(path))
	}
	return m
}

// Remove deletes a file. A missing file is not an error.
func (d Disk) Remove(path string) error {
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := d.Gate("remove", path); err != nil {
		return err
	}
	return os.Remove(path)
}

// RemoveAll deletes a folder with its content.
func (d Disk) RemoveAll(dir string) error {
	if _, err := os.Lstat(dir); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := d.Gate("remove", dir); err != nil {
		return err
	}
	return os.RemoveAll(dir)
}

// Replace atomically writes a file in the state folder: temporary file, fsync, rename, fsync of the folder.
func (d Disk) Replace(path string, data []byte) error {
	if err := d.Mkdir(filepath.Dir(path)); err != nil {
		return err
	}
	tmp := path + ".tmp"
	if err := d.Stage(tmp, data, stateMeta(path)); err != nil {
		return err
	}
	if err := d.Gate("rename", path); err != nil {
		return err
	}
	if err := os.Rename(tmp, path); err != nil {
		return err
	}
	return d.SyncFolder(filepath.Dir(path))
}

// apply sets the file's mode, owner and attributes. Any failure is an error, because Cassandra's user might be unable
// to read the file.
func (m Meta) apply(path string, f *os.File) error {
	if m.UID >= 0 {
		if err := chown(f, m.UID, m.GID); err != nil {
			return err
		}
	}
	for name, value := range m.Xattrs {
		if err := setXattr(path, name, value); err != nil {
			return err
		}
	}
	return f.Chmod(m.Mode)
}
