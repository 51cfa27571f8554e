package csm

import (
	"errors"
	"os"
	"syscall"
	"unsafe"
)

// Package syscall lacks LockFileEx, and the SDK has no dependencies.
var lockFileEx = syscall.NewLazyDLL("kernel32.dll").NewProc("LockFileEx")

const (
	failImmediately = 1
	exclusiveLock   = 2

	errLockViolation = syscall.Errno(33)
)

// tryLock locks the first byte.
func tryLock(file *os.File) (locked bool, err error) {
	var start syscall.Overlapped
	done, _, err := lockFileEx.Call(file.Fd(), exclusiveLock|failImmediately, 0, 1, 0, uintptr(unsafe.Pointer(&start)))

	switch {
	case done != 0:
		return true, nil
	case errors.Is(err, errLockViolation):
		return false, nil
	}
	return false, err
}
