package consensus

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/startup"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// HasHistory reports whether this controller's disk has a log entry or a snapshot with an index up to through.
func (n *Node) HasHistory(through uint64) (bool, error) {
	starts, err := n.log.SegmentStarts()
	if err != nil {
		return false, fmt.Errorf("list the segments of the log: %w", err)
	}
	snapshots, err := n.snaps.List()
	if err != nil {
		return false, fmt.Errorf("list the snapshots: %w", err)
	}

	hasEntry := len(starts) > 0 && starts[0] <= through
	return hasEntry || slices.ContainsFunc(snapshots, func(s *raft.SnapshotMeta) bool { return s.Index <= through }), nil
}

// DropHistory takes a snapshot, and then deletes the files that HasHistory finds. through must be applied here. A controller
// that is further behind then gets the snapshot. After an error or a crash, call it again.
func (n *Node) DropHistory(ctx context.Context, through uint64) error {
	n.dropping.Lock()
	defer n.dropping.Unlock()

	// Empty commands end the present segment and begin the next one. So the log keeps the snapshot's last entry, which
	// raft compares with the leader's.
	n.log.EndSegment()
	for range 2 {
		if _, err := n.Propose(ctx, state.Proposal{Actor: "system", Command: &clusterv1.RecordEvents{}}); err != nil {
			return fmt.Errorf("begin a segment of the log: %w", err)
		}
	}

	if err := n.raft.Snapshot().Error(); err != nil && !errors.Is(err, raft.ErrNothingNewToSnapshot) {
		return fmt.Errorf("take a snapshot: %w", err)
	}
	snapshots, err := n.snaps.List()
	if err != nil {
		return fmt.Errorf("list the snapshots: %w", err)
	}
	starts, err := n.log.SegmentStarts()
	if err != nil {
		return fmt.Errorf("list the segments of the log: %w", err)
	}

	next := slices.IndexFunc(starts, func(start uint64) bool { return start > through })
	isCovered := next >= 0 && len(snapshots) > 0 && snapshots[0].Index >= starts[next]
	if !isCovered {
		return fmt.Errorf("no snapshot covers the segments up to index %d yet", through)
	}

	if err := startup.RemoveSnapshots(n.cfg.DataDir, snapshots[1:]); err != nil {
		return err
	}
	if err := n.log.DeleteRange(0, starts[next]-1); err != nil {
		return fmt.Errorf("delete the log before index %d: %w", starts[next], err)
	}
	return nil
}

// cutHistory replaces a log or a snapshot that may begin below the floor, once. This controller can then rebuild its
// state, and give one to a new member.
func (n *Node) cutHistory() {
	const longestWait = 10 * time.Second
	for wait := floorEvery; pause(n.ctx, wait); wait = min(2*wait, longestWait) {
		if awaitsState(n.store) {
			continue
		}

		isCut, err := n.isHistoryCut()
		if err == nil && !isCut {
			err = n.DropHistory(n.ctx, n.store.Applied())
		}
		if err == nil {
			return
		}
		n.cfg.Logger.Debug("failed to cut the log at the floor; trying again", "error", err)
	}
}

func (n *Node) isHistoryCut() (bool, error) {
	first, err := n.log.FirstIndex()
	if err != nil || first == 1 {
		return false, err
	}
	return startup.HasFloorSnapshot(n.cfg.DataDir)
}
