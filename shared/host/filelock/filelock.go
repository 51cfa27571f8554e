// Package filelock keeps two processes from changing the same files.
package filelock

import (
	"cmp"
	"errors"
	"os"
)

// ErrLocked means that another process holds the lock.
var ErrLocked = errors.New("locked by another process")

// Open opens a file or folder with the flags of os.OpenFile, and locks it until unlock is called or the process ends.
func Open(path string, flag int) (unlock func(), err error) {
	f, err := os.OpenFile(path, flag, 0o600)
	if err != nil {
		return nil, err
	}

	locked, err := Try(f)
	if !locked {
		return nil, errors.Join(cmp.Or(err, ErrLocked), f.Close())
	}
	return func() { _ = Release(f) }, nil // the file has no data to lose, and closing it ends the lock in any case
}
