package startup

import (
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/wal"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// ScanLog is rule (a). It checks that every record starting at index from is readable, matches its checksum and has the
// right index, and that terms never decrease. Otherwise raft would fail while running, or apply a corrupted command.
func ScanLog(log Log, from uint64) error {
	first, err := log.FirstIndex()
	if err != nil {
		return err
	}
	last, err := log.LastIndex()
	if err != nil {
		return err
	}
	var term uint64
	for i := max(from, first); i <= last && last > 0; i++ {
		var l raft.Log
		if err := log.GetLog(i, &l); err != nil {
			return fault.Wrap(err, fault.Internal, "raft-log-broken", "record %d of the raft log (%d to %d) cannot be trusted",
				i, first, last).Do(wal.Remedy)
		}
		if l.Index != i || l.Term < term {
			return fault.New(fault.Internal, "raft-log-broken", "record %d of the raft log says index %d, term %d after term %d",
				i, l.Index, l.Term, term).Do(wal.Remedy)
		}
		term = l.Term
	}
	return nil
}

// ResetLog is rule (c). It empties a log that ends before the snapshot or has a different term at the snapshot's index.
// The former happens after a crash between installing a snapshot and resetting the log. Without the reset, appends
// would be refused as non-monotonic and this controller could never lead.
func ResetLog(log Log, snap *raft.SnapshotMeta) (bool, error) {
	first, err := log.FirstIndex()
	if err != nil {
		return false, err
	}
	last, err := log.LastIndex()
	if err != nil {
		return false, err
	}
	if snap == nil || last == 0 {
		return false, nil
	}
	reset := last < snap.Index
	if !reset && first <= snap.Index {
		var l raft.Log
		if err := log.GetLog(snap.Index, &l); err == nil {
			reset = l.Term != snap.Term
		}
	}
	if !reset {
		return false, nil
	}
	if err := log.DeleteRange(first, last); err != nil {
		return false, fmt.Errorf("empty the raft log that ends at %d, before the snapshot at %d: %w", last, snap.Index, err)
	}
	return true, nil
}

// Disk is the input of rules (d) to (f).
type Disk struct {
	// State is the state file's metadata. StateErr is set if the file is missing or unusable.
	State    state.FileInfo
	StateErr error
	// First and Last are the log's bounds, or 0 if it is empty.
	First, Last uint64
	// Snapshot is the newest good one; nil without one.
	Snapshot *raft.SnapshotMeta
	// Entry reads a log entry; false when it is not there or cannot be read.
	Entry func(index uint64) (raft.Log, bool)
}

// Verdict says what becomes of the state file.
type Verdict string

// The verdicts.
const (
	Keep    Verdict = "keep"
	Restore Verdict = "restore"
	Empty   Verdict = "empty"
)

// LostTail is rule (e). raft-wal cannot tell a corrupted last batch from an unfinished one, and silently truncates the
// log. The state applies only committed entries, so an applied index beyond the log's end proves that entries were
// lost.
func LostTail(d Disk) error {
	end := d.Last
	if d.Snapshot != nil {
		end = max(end, d.Snapshot.Index)
	}
	if d.StateErr != nil || d.State.Applied <= end {
		return nil
	}
	return fault.New(fault.Internal, "raft-log-lost-tail",
		"the raft log ends at %d, but this controller had applied %d: entries that it acknowledged are lost, so it must not vote",
		end, d.State.Applied).Do(wal.Remedy)
}

// Judge is rules (d), (e) and (f): keep the state file, restore the snapshot, start empty, or refuse to start (a fault).
func Judge(d Disk, clusterID, nodeID string) (Verdict, string, error) {
	var snapIndex uint64
	if d.Snapshot != nil {
		snapIndex = d.Snapshot.Index
	}
	if d.Last > 0 && d.First > snapIndex+1 {
		return "", "", fault.New(fault.Internal, "raft-log-gap",
			"the raft log begins at %d, the newest good snapshot ends at %d: the entries between are lost", d.First, snapIndex).
			Do(wal.Remedy)
	}
	if d.StateErr == nil {
		if err := mine(d.State, clusterID, nodeID); err != nil {
			return "", "", err
		}
		if err := LostTail(d); err != nil {
			return "", "", err
		}
	}
	why := unusable(d, snapIndex)
	switch {
	case why == "":
		return Keep, "", nil
	case d.Snapshot != nil:
		return Restore, why, nil
	default: // the gap check above ensures that the log is empty or begins at 1
		return Empty, why, nil
	}
}

// mine refuses a folder copied from another controller, because two controllers would then vote under one ID.
func mine(i state.FileInfo, clusterID, nodeID string) error {
	if i.ClusterID != clusterID {
		return fault.New(fault.Refused, "other-cluster", "the state belongs to system %q, this controller to %q", i.ClusterID, clusterID).
			Do("point data_dir to the folder of this controller")
	}
	if i.NodeID != "" && i.NodeID != nodeID {
		return fault.New(fault.Refused, "other-node", "the state belongs to installation %q, this is %q", i.NodeID, nodeID).
			Do("never copy a data folder between controllers; wipe this one and let it join")
	}
	return nil
}

// unusable is rule (d). It returns why the state file cannot continue with this log, or "" if it can.
func unusable(d Disk, snapIndex uint64) string {
	if d.StateErr != nil {
		return d.StateErr.Error()
	}
	applied := d.State.Applied
	if d.State.Format > state.Format {
		return fmt.Sprintf("it has format %d, this controller knows %d", d.State.Format, state.Format)
	}
	if d.Last > 0 && d.First > applied+1 {
		return fmt.Sprintf("it ends at %d, the log begins at %d", applied, d.First)
	}
	// raft replays from the snapshot's index on. What lies between the state and that index must be entries that
	// never reach the state machine.
	for i := applied + 1; i <= snapIndex; i++ {
		l, ok := d.Entry(i)
		if !ok || l.Type == raft.LogCommand || l.Type == raft.LogConfiguration {
			return fmt.Sprintf("it ends at %d, before the snapshot at %d", applied, snapIndex)
		}
	}
	if applied == 0 {
		return ""
	}
	term := uint64(0)
	if l, ok := d.Entry(applied); ok {
		term = l.Term
	} else if d.Snapshot != nil && applied == snapIndex {
		term = d.Snapshot.Term
	} else {
		return fmt.Sprintf("nothing on this disk says which entry %d was", applied)
	}
	if term != d.State.AppliedTerm {
		return fmt.Sprintf("it applied entry %d of term %d, the log holds term %d there", applied, d.State.AppliedTerm, term)
	}
	return ""
}
