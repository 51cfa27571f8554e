//go:build unix

package hostcheck

import (
	"golang.org/x/sys/unix"
)

// freeBytes is what an ordinary user may still write to the disk of a folder.
func freeBytes(dir string) (free uint64, known bool) {
	var st unix.Statfs_t
	if err := unix.Statfs(dir, &st); err != nil {
		return 0, false
	}
	return uint64(st.Bavail) * uint64(st.Bsize), true
}
