//go:build unix

// Package diskspace measures the free space of a file system.
package diskspace

import (
	"golang.org/x/sys/unix"
)

// FreeShare returns the fraction of dir's file system that this process may still fill.
func FreeShare(dir string) (float64, error) {
	var s unix.Statfs_t
	if err := unix.Statfs(dir, &s); err != nil {
		return 0, err
	}
	if s.Blocks == 0 {
		return 1, nil
	}
	used := s.Blocks - s.Bfree
	return float64(s.Bavail) / float64(used+uint64(s.Bavail)), nil
}

// FreeBytes is how much this process may still write to the file system of dir.
func FreeBytes(dir string) (uint64, error) {
	var s unix.Statfs_t
	err := unix.Statfs(dir, &s)
	return uint64(s.Bavail) * uint64(s.Bsize), err
}
