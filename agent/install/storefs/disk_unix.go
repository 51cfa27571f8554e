//go:build unix

package storefs

import (
	"io/fs"
	"os"
	"syscall"

	"github.com/cassandra-security-manager/csm/shared/host/filelock"
)

func metaOf(path string, st fs.FileInfo) Meta {
	m := Meta{Mode: st.Mode().Perm(), UID: -1, GID: -1, Xattrs: xattrs(path)}
	if s, ok := st.Sys().(*syscall.Stat_t); ok {
		m.UID, m.GID = int(s.Uid), int(s.Gid)
	}
	return m
}

// FolderOwner returns the owner for the first file in a folder. An agent that runs as root must not leave files that
// Cassandra's user cannot read.
func FolderOwner(dir string) (uid, gid int) {
	if os.Geteuid() != 0 {
		return -1, -1
	}
	st, err := os.Stat(dir)
	if err != nil {
		return -1, -1
	}
	m := metaOf(dir, st)
	return m.UID, m.GID
}

// chown changes the owner only if it differs, so that an unprivileged agent does not fail on its own files.
func chown(f *os.File, uid, gid int) error {
	st, err := f.Stat()
	if err != nil {
		return err
	}
	if s, ok := st.Sys().(*syscall.Stat_t); ok && int(s.Uid) == uid && int(s.Gid) == gid {
		return nil
	}
	return f.Chown(uid, gid)
}

// LockFolder locks the folder itself, which leaves no file behind.
func LockFolder(dir string) (unlock func(), err error) { return filelock.Open(dir, os.O_RDONLY) }
