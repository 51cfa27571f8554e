package reserve

import (
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

func diskUsage(dir string) (usage, error) {
	var s unix.Statfs_t
	err := unix.Statfs(dir, &s)
	return usage{free: int64(s.Bavail) * int64(s.Bsize), total: int64(s.Blocks) * int64(s.Bsize)}, err
}

// allocated counts in blocks of 512 bytes, whatever the block size of the file system (stat(2)).
func allocated(info fs.FileInfo) int64 { return info.Sys().(*syscall.Stat_t).Blocks * 512 }

func allocate(f *os.File, size int64) error {
	return os.NewSyscallError("fallocate", unix.Fallocate(int(f.Fd()), 0, 0, size))
}
