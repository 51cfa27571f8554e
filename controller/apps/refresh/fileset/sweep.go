package fileset

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
)

// temporariesOf returns the files that killed writes of path may have left, as package atomicfile names them.
func temporariesOf(path string) (found []string) {
	entries, _ := os.ReadDir(filepath.Dir(path)) // a folder that cannot be listed keeps them

	for _, entry := range entries {
		number, isOurs := strings.CutPrefix(entry.Name(), "."+filepath.Base(path)+"-")
		if isOurs && entry.Type().IsRegular() && strings.Trim(number, "0123456789") == "" {
			found = append(found, filepath.Join(filepath.Dir(path), entry.Name()))
		}
	}
	return found
}

// sweepNotes removes unfinished journals, which hold private keys, and probes. The caller holds the lock.
func sweepNotes(paths []string) {
	for _, path := range paths {
		for _, suffix := range []string{journalSuffix, probeSuffix} {
			for _, left := range temporariesOf(notePath(path, suffix)) {
				_ = os.Remove(left) // the next run tries again
			}
		}
	}
}

// sweep removes unfinished copies of the new contents. It compares them, because a person's backup can have such a name.
func (c change) sweep() {
	target, err := filepath.EvalSymlinks(c.Path)
	if err != nil {
		return
	}

	for _, left := range temporariesOf(target) {
		if data, err := read(left); err == nil && bytes.HasPrefix(c.After, data) {
			_ = os.Remove(left) // the renewal does not depend on it
		}
	}
}
