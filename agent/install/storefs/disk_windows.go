package storefs

import (
	"io/fs"
	"os"
	"path/filepath"

	"github.com/cassandra-security-manager/csm/shared/host/filelock"
)

func metaOf(_ string, st fs.FileInfo) Meta {
	return Meta{Mode: st.Mode().Perm(), UID: -1, GID: -1} // access lists are inherited from the folder
}

// FolderOwner returns no owner, because access lists are inherited.
func FolderOwner(string) (uid, gid int) { return -1, -1 }

func chown(*os.File, int, int) error { return nil }

// LockFolder locks a file in the folder, since folders cannot be locked here.
func LockFolder(dir string) (unlock func(), err error) {
	return filelock.Open(filepath.Join(dir, ".csm-lock"), os.O_RDWR|os.O_CREATE)
}
