//go:build unix

package process

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// Lock waits until no other process or goroutine holds the lock file at path. Tests that run side by side fill caches under it.
func Lock(path string) (unlock func(), err error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, fmt.Errorf("create the folder of a lock: %w", err)
	}
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, fmt.Errorf("open a lock: %w", err)
	}

	if err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX); err != nil {
		_ = file.Close()
		return nil, fmt.Errorf("wait for %s: %w", path, err)
	}
	return func() { _ = file.Close() }, nil
}
