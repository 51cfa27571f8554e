//go:build unix

package trustedfile

import (
	"io/fs"
	"os"
	"syscall"
)

// HasTrustedOwner reports whether a file belongs to root or to this process's user.
func HasTrustedOwner(info fs.FileInfo) bool {
	uid := int(info.Sys().(*syscall.Stat_t).Uid)
	return uid == 0 || uid == os.Geteuid()
}
