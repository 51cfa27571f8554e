package state

import (
	"os"

	"golang.org/x/sys/unix"
)

// writeOut makes the kernel begin to write a file to the disk. It promises nothing, so there is no error to tell.
func writeOut(path string) {
	f, err := os.Open(path)
	if err != nil {
		return
	}
	defer f.Close()
	_ = unix.SyncFileRange(int(f.Fd()), 0, 0, unix.SYNC_FILE_RANGE_WRITE)
}
