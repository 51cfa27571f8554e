//go:build !linux

package filelock

import "os"

// TryRecord is Try, because this system has only one kind of lock.
func TryRecord(f *os.File) (locked bool, err error) { return Try(f) }
