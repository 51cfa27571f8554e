package sqlconn

import (
	"os"

	"golang.org/x/sys/unix"
)

// WriteOut asks the kernel to start writing a file to disk. It is best effort and ignores errors.
func WriteOut(path string) {
	f, err := os.Open(path)
	if err != nil {
		return
	}
	defer f.Close()
	_ = unix.SyncFileRange(int(f.Fd()), 0, 0, unix.SYNC_FILE_RANGE_WRITE)
}
