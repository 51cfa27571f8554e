//go:build unix

package filelock

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// Between fork and exec, a child shares each open file, and so its lock.
func TestALockEndsAtOnceWhileChildrenStart(t *testing.T) {
	path, started := filepath.Join(t.TempDir(), "lock"), make(chan error, 1)
	go func() {
		var err error
		for i := 0; i < 100 && err == nil; i++ {
			err = exec.CommandContext(t.Context(), "true").Run()
		}
		started <- err
	}()

	for len(started) == 0 {
		unlock, err := Open(path, os.O_CREATE|os.O_RDWR)
		if err != nil {
			t.Fatalf("lock again: %v", err)
		}
		unlock()
	}
	if err := <-started; err != nil {
		t.Fatal(err)
	}
}
