// Package paths compares the paths of files.
package paths

import "os"

// SameFile reports whether two paths name the same file, also through links. An empty path names none.
// Equal paths are the same although their file is missing.
func SameFile(a, b string) bool {
	if a == "" || a == b {
		return a != ""
	}

	first, err := os.Stat(a)
	if err != nil {
		return false
	}
	second, err := os.Stat(b)
	return err == nil && os.SameFile(first, second)
}
