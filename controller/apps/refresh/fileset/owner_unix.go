//go:build unix

package fileset

import (
	"os"
	"syscall"
)

// copyOwner gives f the owner and group of path.
func copyOwner(f *os.File, path string) error {
	var model syscall.Stat_t
	if err := syscall.Stat(path, &model); err != nil {
		return err
	}
	return f.Chown(int(model.Uid), int(model.Gid))
}
