//go:build !unix

package scan

import (
	"io/fs"
	"os"
)

func openRegular(path string) (*os.File, error) { return os.Open(path) }

func owner(fs.FileInfo) string { return "" }

// worldReadable is always false here: access is set by ACLs, which are not checked.
func worldReadable(fs.FileMode) bool { return false }
