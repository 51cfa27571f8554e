package startup

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/wal"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// LogDir and StateDir are the folders inside a data folder.
func LogDir(dataDir string) string   { return filepath.Join(dataDir, "raft") }
func StateDir(dataDir string) string { return filepath.Join(dataDir, "state") }

// Prepare runs the rules. Call it before opening the state and raft. If it fails, open neither.
func Prepare(ctx context.Context, dataDir, clusterID, nodeID string, logger *slog.Logger) (Report, error) {
	var r Report
	log, err := wal.Open(LogDir(dataDir), nil)
	if err != nil {
		return r, err
	}
	defer log.Close()
	store, err := Snapshots(dataDir, nil)
	if err != nil {
		return r, err
	}
	snap, moved, err := PickSnapshot(dataDir, store)
	r.MovedSnapshots = moved
	for _, m := range moved {
		logger.Warn("moved a damaged snapshot aside", "to", m)
	}
	if err != nil {
		return r, err
	}
	if snap != nil {
		r.SnapshotIndex = snap.Index
	}
	if err := ScanLog(log, r.SnapshotIndex+1); err != nil {
		return r, err
	}
	// Check for a lost tail before ResetLog can empty the log.
	d, err := look(log, snap, dataDir)
	if err != nil {
		return r, err
	}
	r.FirstIndex, r.LastIndex = d.First, d.Last
	if err := LostTail(d); err != nil {
		return r, err
	}
	if r.LogReset, err = ResetLog(log, snap); err != nil {
		return r, err
	}
	if r.LogReset {
		logger.Warn("the raft log ended before the snapshot; removed it", "log", d.Last, "snapshot", r.SnapshotIndex)
		if d, err = look(log, snap, dataDir); err != nil {
			return r, err
		}
		r.FirstIndex, r.LastIndex = d.First, d.Last
	}
	return r, settle(ctx, &r, d, store, dataDir, clusterID, nodeID, logger)
}

func look(log Log, snap *raft.SnapshotMeta, dataDir string) (d Disk, err error) {
	if d.First, err = log.FirstIndex(); err != nil {
		return d, err
	}
	if d.Last, err = log.LastIndex(); err != nil {
		return d, err
	}
	d.Snapshot = snap
	d.State, d.StateErr = state.Inspect(StateDir(dataDir))
	d.Entry = func(i uint64) (l raft.Log, ok bool) {
		if i < d.First || i > d.Last || d.Last == 0 {
			return l, false
		}
		return l, log.GetLog(i, &l) == nil
	}
	return d, nil
}

// settle keeps, restores or discards the state, as Judge decides.
func settle(ctx context.Context, r *Report, d Disk, store *raft.FileSnapshotStore, dataDir, clusterID, nodeID string,
	logger *slog.Logger) error {
	verdict, why, err := Judge(d, clusterID, nodeID)
	if err != nil {
		return err
	}
	switch verdict {
	case Keep:
		r.Applied = d.State.Applied
		return nil
	case Empty:
		if !fault.HasReason(d.StateErr, "no-state") {
			logger.Warn("discarding the state and rebuilding it from the raft log", "why", why)
			r.Discarded = true
		}
		return state.Discard(StateDir(dataDir))
	}
	logger.Warn("restoring the state from the snapshot", "snapshot", d.Snapshot.Index, "why", why)
	_, content, err := store.Open(d.Snapshot.ID)
	if err != nil {
		return fmt.Errorf("open the snapshot: %w", err)
	}
	defer content.Close()
	if err := state.Discard(StateDir(dataDir)); err != nil {
		return err
	}
	info, err := state.RestoreFile(ctx, StateDir(dataDir), content)
	if err != nil {
		return fmt.Errorf("restore the state from the snapshot at %d: %w", d.Snapshot.Index, err)
	}
	if info.Applied > d.Snapshot.Index {
		return fault.New(fault.Internal, "snapshot-broken", "the snapshot at %d contains a state at %d", d.Snapshot.Index, info.Applied).
			Do(wal.Remedy)
	}
	// Today's handlers would replay hours of an older release's log, and might refuse what it had acknowledged.
	if !info.HasFloorRules && d.Last > d.Snapshot.Index {
		logger.Warn("the snapshot is from an earlier release; waiting for the state of another controller")
		r.Discarded = true
		return state.Discard(StateDir(dataDir))
	}
	r.Restored, r.Applied = true, info.Applied
	return nil
}
