package filelock

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// TryRecord is like Try, but also excludes the record locks of fcntl(2), which are the only kind that Java has.
// Linux keeps the two kinds apart. The file must be open for writing.
func TryRecord(f *os.File) (locked bool, err error) {
	err = unix.FcntlFlock(f.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_WRLCK})
	if errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EACCES) {
		return false, nil
	}
	return err == nil, err
}
