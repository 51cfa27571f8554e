//go:build unix

package ceremony

import (
	"os"
	"syscall"
)

// lock fails when another process holds the file. It ends with the process.
func lock(f *os.File) error { return syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) }
