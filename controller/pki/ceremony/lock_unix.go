//go:build unix

package ceremony

import (
	"os"
	"syscall"
)

// lock takes an exclusive lock, or fails if another process holds it. Process exit releases the lock.
func lock(f *os.File) error { return syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) }
