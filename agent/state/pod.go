package state

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// BindPod records which Kubernetes pod uses the folder. If another pod used it before, BindPod removes that pod's
// identity, so that this one joins with its own address. The stores and their history stay.
func (f *Folder) BindPod(uid string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.m.Pod == uid {
		return nil
	}
	for _, name := range []string{"identity.json", "next.key"} {
		if err := os.Remove(filepath.Join(f.dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return unwritable(f.dir, err)
		}
	}
	f.identity, f.m.Pod = nil, uid
	return f.save("state.json", f.m)
}
