// Package startup checks, before raft starts, whether this controller's disk contents are safe to use, and repairs what
// it can locally. It keeps one invariant: a controller whose log lost or changed an acknowledged entry never votes
// again under its old ID.
//
// The checks are rules (a) to (f), which Prepare runs. Nothing else may have the folders open meanwhile.
package startup

import (
	"github.com/hashicorp/raft"
)

// Log is the part of raft's log store that the rules read and, in rule (c), empty.
type Log interface {
	FirstIndex() (uint64, error)
	LastIndex() (uint64, error)
	GetLog(index uint64, log *raft.Log) error
	DeleteRange(min, max uint64) error
}

// Report says what was found and done.
type Report struct {
	// FirstIndex and LastIndex are the log's bounds, or 0 if it is empty.
	FirstIndex, LastIndex uint64
	// SnapshotIndex is the newest good snapshot; 0 without one.
	SnapshotIndex uint64
	// Applied is the applied index of the state that will be opened.
	Applied uint64
	// MovedSnapshots are folders of bad snapshots that were moved away.
	MovedSnapshots []string
	// LogReset means that the log ended before the snapshot or conflicted with it, and was emptied. Restored means that
	// the state was restored from the snapshot. Discarded means that the state was deleted and will be rebuilt from the
	// log.
	LogReset, Restored, Discarded bool
}
