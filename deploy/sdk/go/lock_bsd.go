//go:build darwin || dragonfly || freebsd || netbsd || openbsd

package csm

import (
	"errors"
	"os"
	"syscall"
)

// tryLock uses flock(2), which excludes record locks on these systems.
func tryLock(file *os.File) (locked bool, err error) {
	err = syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return false, nil
	}
	return err == nil, err
}
