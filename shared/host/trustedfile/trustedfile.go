// Package trustedfile finds out whether another user can change a file, and so a program that runs with this process's rights.
// Root and the user of this process are trusted.
package trustedfile

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
)

// UnsafeError says that another user can change Path: the checked file, or a folder above it.
type UnsafeError struct{ Path string }

func (e *UnsafeError) Error() string { return "another user can change " + e.Path }

// Check returns the real path of a file. It fails with an UnsafeError if another user can change or replace the file.
func Check(path string) (string, error) {
	real, err := filepath.EvalSymlinks(path)
	if err != nil {
		return "", err
	}

	for _, p := range []string{real, filepath.Dir(path)} {
		for ; p != filepath.Dir(p); p = filepath.Dir(p) {
			info, err := os.Stat(p)
			if err != nil {
				return "", err
			}
			if !HasTrustedOwner(info) || othersMayWrite(info) {
				return "", &UnsafeError{p}
			}
		}
	}
	return real, nil
}

// othersMayWrite ignores a sticky folder, where others cannot replace a file that they do not own.
func othersMayWrite(info fs.FileInfo) bool {
	isSticky := info.IsDir() && info.Mode()&fs.ModeSticky != 0
	return info.Mode().Perm()&0o022 != 0 && !isSticky
}

var interpreterLine = regexp.MustCompile(`^#![ \t]*(/\S+)`)

// maxFirstLine is in bytes. Linux reads fewer.
const maxFirstLine = 4096

// Interpreter returns the program that a script's first line names, or "". It runs with the script's rights.
func Interpreter(script string) string {
	f, err := os.Open(script)
	if err != nil {
		return "" // a script that cannot be read does not run either
	}
	defer f.Close()

	start, _ := io.ReadAll(io.LimitReader(f, maxFirstLine))
	if line := interpreterLine.FindSubmatch(start); line != nil {
		return string(line[1])
	}
	return ""
}
