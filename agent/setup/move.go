package setup

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/shared/host/paths"
)

// namesOtherFile reports whether the command names another cassandra.yaml than agent.yaml does.
func (h *Host) namesOtherFile() bool {
	known := h.knownInstance().Config
	return known != "" && !paths.SameFile(known, h.Located.Config)
}

// isMove reports whether the other file belongs to the same node, as after an upgrade into a new folder.
func (h *Host) isMove() bool {
	known := h.knownInstance()
	previous, _, err := cassandra.Options{WorkDir: known.WorkDir, Proc: h.request.Search.Proc}.Read(known.Config)
	if err != nil {
		_, err := os.Stat(known.Config)
		return errors.Is(err, fs.ErrNotExist) && h.request.fromFile // a command with a token may be that of a second node
	}

	if previous.MovedTo != "" {
		return paths.SameFile(previous.MovedTo, h.Located.Config)
	}
	return previous.Process.PID == 0 && previous.IsSameNode(h.Cassandra)
}

// keptRoots returns the store_roots that stay. A node that moves loses those in its previous folder, unless a store is still there.
func (h *Host) keptRoots() []string {
	known := h.knownInstance()
	return slices.DeleteFunc(slices.Clone(known.StoreRoots), func(root string) bool {
		isUsed := slices.ContainsFunc(StoreFolders(h.Cassandra), func(dir string) bool { return inside(root, dir) })
		mayBeRepaired := len(h.Cassandra.Stores) == 0 // the saved options name the previous stores
		return h.namesOtherFile() && inside(filepath.Dir(known.Config), root) && !isUsed && !mayBeRepaired
	})
}

// StoreFolders are the folders of the node's stores, or the one that will take them.
func (h *Host) StoreFolders() []string {
	if len(h.Cassandra.Stores) > 0 {
		return StoreFolders(h.Cassandra)
	}
	if roots := h.knownInstance().StoreRoots; len(roots) > 0 && h.namesOtherFile() {
		return roots[:1]
	}

	// An upgrade replaces the folder of a tarball.
	_, err := os.Stat(filepath.Join(filepath.Dir(h.Located.Config), "..", "bin", "cassandra"))
	isHostWide := h.request.Path == config.DefaultPath && os.Geteuid() == 0
	if err == nil && isHostWide && len(h.knownInstance().StoreRoots) == 0 {
		return []string{cassandra.DefaultRoot}
	}
	return StoreFolders(h.Cassandra)
}

// moveNotes takes the helper's notes to the node's present folder. A new node inherits none.
func (h *Host) moveNotes() error {
	site := h.Instance().RestartSite(h.Path())
	if !h.request.joined {
		if err := os.Remove(site.Notes); !errors.Is(err, fs.ErrNotExist) {
			return unwritable(err, site.Notes)
		}
		return nil
	}

	if !h.namesOtherFile() {
		return nil
	}
	if err := h.knownInstance().RestartSite(h.Path()).SyncNotes(); err != nil {
		return err
	}
	return site.SyncNotes()
}

// LostFolders returns the store folders that are gone from a node that has joined.
func (h *Host) LostFolders() []string {
	if !h.request.joined || len(h.Cassandra.Stores) == 0 || h.Config.Mode != "manage" {
		return nil
	}
	return slices.DeleteFunc(StoreFolders(h.Cassandra), func(dir string) bool {
		_, err := os.Lstat(dir)
		return !errors.Is(err, fs.ErrNotExist)
	})
}

// MakeLostFolders creates the lost folders. The agent then restores its copies into them.
func (h *Host) MakeLostFolders() error {
	for _, dir := range h.LostFolders() {
		err := h.Account.Do(func() error { return unwritable(os.MkdirAll(dir, 0o700), dir) })

		// The agent's user may own cassandra.yaml, so root creates only the folder that agent.yaml had for the stores.
		if err != nil && dir == h.knownInstance().StoreFolders()[0] {
			err = cmp.Or(makeParents(dir), makeFolder(dir, 0o700, &h.Account))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// makeDefaultParent lets a host without Cassandra's package have the default store folder.
func (h *Host) makeDefaultParent() error {
	if len(h.Cassandra.Stores) > 0 || h.StoreFolders()[0] != cassandra.DefaultRoot {
		return nil
	}
	return makeParents(cassandra.DefaultRoot)
}

// makeParents opens the new folders to all users, whatever the umask is.
func makeParents(path string) error {
	parent := filepath.Dir(path)
	if _, err := os.Lstat(parent); !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return cmp.Or(makeParents(parent), makeFolder(parent, 0o755, nil))
}
