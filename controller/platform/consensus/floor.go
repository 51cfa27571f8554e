package consensus

import (
	"context"
	"fmt"
	"io"
	"math"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/stopped"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Entries are applied only to a state at state.Floor that has an index. An empty state does not qualify, because a log
// may begin below the floor. A controller without such a state keeps its log and votes, until a snapshot reaches it.

// floorEvery is how often a controller checks what the floor asks of it.
const floorEvery = 250 * time.Millisecond

func awaitsState(store *state.Store) bool { return store.IsBelowFloor() || store.Applied() == 0 }

// floorGuard hides the entries from a state that awaits a snapshot.
type floorGuard struct{ tracedStore }

// ApplySteps implements watchdog.Stepping.
func (g floorGuard) ApplySteps(logs []*raft.Log, step func()) []any {
	if awaitsState(g.Store) {
		return make([]any, len(logs))
	}
	return g.tracedStore.ApplySteps(logs, step)
}

// Apply implements raft.FSM.
func (g floorGuard) Apply(l *raft.Log) any { return g.ApplySteps([]*raft.Log{l}, func() {})[0] }

// Snapshot implements raft.FSM. Raft would label the state with an index that it has not applied, and cut the tail.
func (g floorGuard) Snapshot() (raft.FSMSnapshot, error) {
	if awaitsState(g.Store) {
		return nil, raft.ErrNothingNewToSnapshot
	}
	return g.Store.Snapshot()
}

// forwardSnapshots keeps the state of a leader that stopped before a majority had its conversion. The next leader cannot match
// that log, and sends its last snapshot from before. That would erase the only sign that its own tail has been applied elsewhere.
type forwardSnapshots struct {
	raft.SnapshotStore
	store *state.Store
}

// Create implements raft.SnapshotStore.
func (s forwardSnapshots) Create(version raft.SnapshotVersion, index, term uint64, configuration raft.Configuration,
	configurationIndex uint64, transport raft.Transport) (raft.SnapshotSink, error) {
	if applied := s.store.Applied(); index+indexGap <= applied {
		return nil, fmt.Errorf("the snapshot at %d is older than the converted state at %d", index, applied)
	}
	return s.SnapshotStore.Create(version, index, term, configuration, configurationIndex, transport)
}

// plantFirst begins a new system with a snapshot of the empty state, unless its log has begun. It may be called again after a crash.
func plantFirst(cfg Config, store *state.Store) error {
	last, err := stopped.Tail(cfg.DataDir, math.MaxInt64, nil)
	if err != nil || last > 0 || store.Applied() > 1 {
		return err
	}

	store.Apply(&raft.Log{Index: 1, Term: 1, Type: raft.LogNoop})
	return stopped.Plant(stopped.Seed{DataDir: cfg.DataDir, NodeID: cfg.NodeID, Advertise: cfg.Advertise, Index: 1, Term: 1,
		Write: func(w io.Writer) error { return writeSnapshot(store, w) }})
}

func writeSnapshot(store *state.Store, w io.Writer) error {
	pinned, err := store.Pin()
	if err != nil {
		return err
	}
	defer pinned.Release()

	_, err = pinned.Write(w)
	return err
}

// MissingState explains why this controller has nothing to serve yet, or is nil. Until then, only the members table may be read.
// A new member is not meant: it has no log, and must serve to complete its join.
func (n *Node) MissingState() *fault.Error {
	if n.store.IsBelowFloor() {
		return fault.New(fault.Unavailable, "below-floor", "the state is from an earlier release, and is not converted yet").
			Do("the leader converts it once all controllers run this release, and its log says what it waits for. That cannot be undone: " +
				"if you have no backup, start the earlier release here again. See docs/guides/upgrading.md")
	}
	if n.store.Applied() == 0 && n.raft.LastIndex() > 0 {
		return fault.New(fault.Unavailable, "state-awaited", "this controller has a log but no state, and waits for the leader's").
			Do("start the other controllers, and upgrade a leader that runs an earlier release. If none has a state, restore a backup")
	}
	return nil
}

// AwaitState returns when MissingState is nil.
func (n *Node) AwaitState(ctx context.Context) error {
	for n.MissingState() != nil {
		if !pause(ctx, floorEvery) {
			return ctx.Err()
		}
	}
	return nil
}

// pause reports whether the time has passed before ctx ended.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
