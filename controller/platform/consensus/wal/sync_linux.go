package wal

import (
	"errors"
	"os"

	"github.com/hashicorp/raft-wal/types"
	"golang.org/x/sys/unix"
)

// syncData uses fdatasync, which avoids flushing the modification time.
func syncData(f types.WritableFile) error {
	o, ok := f.(interface{ Fd() uintptr })
	if !ok {
		return f.Sync()
	}
	for {
		if err := unix.Fdatasync(int(o.Fd())); !errors.Is(err, unix.EINTR) {
			return os.NewSyscallError("fdatasync", err)
		}
	}
}
