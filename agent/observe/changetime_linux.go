package observe

import (
	"io/fs"
	"syscall"
	"time"
)

// changeTime is the inode's, because mv and rsync keep the modification time of an older file.
func changeTime(info fs.FileInfo) time.Time {
	return time.Unix(info.Sys().(*syscall.Stat_t).Ctim.Unix())
}
