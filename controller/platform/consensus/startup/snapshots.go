package startup

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Retain is how many snapshots are kept: the newest, and one more in case it is corrupted.
const Retain = 2

// Snapshots opens the snapshot store of a data folder (its sub-folder snapshots).
func Snapshots(dataDir string, logger hclog.Logger) (*raft.FileSnapshotStore, error) {
	if logger == nil {
		logger = hclog.NewNullLogger()
	}
	s, err := raft.NewFileSnapshotStoreWithLogger(dataDir, Retain, logger)
	if err != nil {
		return nil, fmt.Errorf("open the snapshots: %w", err)
	}
	return s, nil
}

// PickSnapshot is rule (b). It returns the newest snapshot that matches its checksum. It moves newer, corrupt ones to
// snapshots-bad, because raft would trust their index.
func PickSnapshot(dataDir string, store *raft.FileSnapshotStore) (best *raft.SnapshotMeta, moved []string, err error) {
	dir := filepath.Join(dataDir, "snapshots")
	if moved, err = moveUnlisted(dataDir, dir); err != nil {
		return nil, moved, err
	}
	for {
		list, err := store.List()
		if err != nil {
			return nil, moved, fmt.Errorf("list the snapshots: %w", err)
		}
		if len(list) == 0 {
			return nil, moved, nil
		}
		meta, content, err := store.Open(list[0].ID)
		if err == nil {
			return meta, moved, content.Close()
		}
		to, err := moveAway(dataDir, filepath.Join(dir, list[0].ID))
		if err != nil {
			return nil, moved, err
		}
		moved = append(moved, to)
	}
}

// moveUnlisted moves folders whose description cannot be read (raft does not list them) and removes half-written ones.
func moveUnlisted(dataDir, dir string) (moved []string, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("list the snapshots: %w", err)
	}
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		if !e.IsDir() {
			continue
		}
		if strings.HasSuffix(e.Name(), ".tmp") {
			if err := os.RemoveAll(path); err != nil {
				return moved, err
			}
			continue
		}
		var meta raft.SnapshotMeta
		b, err := os.ReadFile(filepath.Join(path, "meta.json"))
		if err == nil {
			err = json.Unmarshal(b, &meta)
		}
		if err == nil && meta.ID == e.Name() {
			continue
		}
		to, err := moveAway(dataDir, path)
		if err != nil {
			return moved, err
		}
		moved = append(moved, to)
	}
	return moved, nil
}

// HasFloorSnapshot reports whether the newest snapshot holds a state at the floor. It reads only the header, because the
// store's Open would check the whole file.
func HasFloorSnapshot(dataDir string) (bool, error) {
	store, err := Snapshots(dataDir, nil)
	if err != nil {
		return false, err
	}
	snapshots, err := store.List()
	if err != nil || len(snapshots) == 0 {
		return false, err
	}

	content, err := os.Open(filepath.Join(dataDir, "snapshots", snapshots[0].ID, "state.bin"))
	if err != nil {
		return false, err
	}
	defer content.Close()
	info, err := state.ReadSnapshotInfo(content)
	return info.Floor >= state.Floor, err
}

// RemoveSnapshots deletes the given snapshots, and the damaged ones that PickSnapshot has moved away.
func RemoveSnapshots(dataDir string, snapshots []*raft.SnapshotMeta) error {
	folders := []string{filepath.Join(dataDir, "snapshots-bad")}
	for _, s := range snapshots {
		folders = append(folders, filepath.Join(dataDir, "snapshots", s.ID))
	}

	for _, folder := range folders {
		if err := os.RemoveAll(folder); err != nil {
			return fmt.Errorf("remove a snapshot: %w", err)
		}
	}
	return nil
}

func moveAway(dataDir, path string) (string, error) {
	bad := filepath.Join(dataDir, "snapshots-bad")
	if err := os.MkdirAll(bad, 0o700); err != nil {
		return "", err
	}
	to := filepath.Join(bad, filepath.Base(path))
	if err := os.RemoveAll(to); err != nil {
		return "", err
	}
	if err := os.Rename(path, to); err != nil {
		return "", fmt.Errorf("move the bad snapshot away: %w", err)
	}
	return to, nil
}
