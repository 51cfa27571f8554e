package datadir

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/keys/hostkey"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring/pair"
)

// ShareName is the usual name of the recovery share's file.
const ShareName = "csm-recovery.key"

// maxShareFile is above the size of any recovery share, in bytes.
const maxShareFile = 1024

// Shares returns the files of recovery shares on this host: in the folder, with the host key, and under the usual name above the
// folder or in the working directory.
func (d Dir) Shares() []string {
	found := SharesIn(d.Path())
	for _, folder := range (hostkey.Key{DataDir: string(d)}).Folders() {
		found = append(found, SharesIn(folder)...)
	}

	here, _ := filepath.Abs(ShareName) // without a working directory, there is no such file
	for _, path := range []string{d.Path("..", ShareName), here} {
		if _, err := os.Lstat(path); err == nil { // it may belong to root
			found = append(found, path)
		}
	}

	slices.Sort(found)
	return slices.Compact(found)
}

// SharesIn returns the files in a folder that hold a recovery share, whatever their names.
func SharesIn(folder string) (found []string) {
	entries, _ := os.ReadDir(folder) // what this user cannot list, it cannot move either
	for _, e := range entries {
		if path := filepath.Join(folder, e.Name()); isShare(path) {
			found = append(found, path)
		}
	}
	return found
}

func isShare(path string) bool {
	info, err := os.Lstat(path)
	if err != nil || !info.Mode().IsRegular() || info.Size() > maxShareFile {
		return false
	}

	line, err := os.ReadFile(path)
	defer clear(line)
	if err != nil {
		return filepath.Base(path) == ShareName
	}
	_, err = pair.ParseShare(line)
	return err == nil
}
