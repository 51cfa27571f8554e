package ceremony

import (
	"os"

	"golang.org/x/sys/windows"
)

// lock takes an exclusive lock, or fails if another process holds it. Process exit releases the lock.
func lock(f *os.File) error {
	return windows.LockFileEx(windows.Handle(f.Fd()), windows.LOCKFILE_EXCLUSIVE_LOCK|windows.LOCKFILE_FAIL_IMMEDIATELY, 0,
		1, 0, new(windows.Overlapped))
}
