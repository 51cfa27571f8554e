package state

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// BindPod records which Kubernetes pod uses the folder. If another pod used it before, BindPod removes that pod's
// identity, so that this one joins with its own address. The stores and their history stay.
func (f *Folder) BindPod(uid string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.m.Pod == uid {
		return nil
	}
	if f.identity != nil {
		f.m.PodPins = nil
		for _, root := range f.identity.Bundle {
			f.m.PodPins = append(f.m.PodPins, identity.Pin(root))
		}
		if err := f.save("state.json", f.m); err != nil {
			return err
		}
	}
	for _, name := range []string{"identity.json", "next.key"} {
		if err := os.Remove(filepath.Join(f.dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return unwritable(f.dir, err)
		}
	}
	f.identity, f.m.Pod, f.m.Proved = nil, uid, nil // the controllers drop the proofs of a previous pod
	return f.save("state.json", f.m)
}

// PodPins returns the pins of the roots that the previous pod trusted. With them a pod joins after a rotation of the system CA,
// although its manifest has the old pin.
func (f *Folder) PodPins() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.m.PodPins)
}
