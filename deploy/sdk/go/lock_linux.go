package csm

import (
	"errors"
	"os"
	"syscall"
)

// setOpenFileLock is F_OFD_SETLK of fcntl(2). Unlike F_SETLK, it also excludes the other goroutines of this process.
const setOpenFileLock = 37

func tryLock(file *os.File) (locked bool, err error) {
	err = syscall.FcntlFlock(file.Fd(), setOpenFileLock, &syscall.Flock_t{Type: syscall.F_WRLCK})
	if errors.Is(err, syscall.EAGAIN) || errors.Is(err, syscall.EACCES) {
		return false, nil
	}
	return err == nil, err
}
