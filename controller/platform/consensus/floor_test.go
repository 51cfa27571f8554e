package consensus

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/startup"
	"github.com/cassandra-security-manager/csm/controller/platform/conversion"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// higherFloor is a release in which the present states are below the floor.
var higherFloor = []state.Module{{Name: "floor",
	Alterations: []state.Alteration{{Number: 9401, SQL: `ALTER TABLE controller_join_tokens ADD COLUMN flag TEXT NOT NULL DEFAULT ''`}}}}

// change runs statements on the state of a stopped controller.
func (b *box) change(statements string) {
	b.w.t.Helper()
	ctx := b.w.t.Context()
	if err := state.UseFile(ctx, startup.StateDir(b.dir), nil, func(f *state.OfflineFile) error {
		_, err := f.Plain.ExecContext(ctx, statements)
		return err
	}); err != nil {
		b.w.t.Fatal(err)
	}
}

func (w *world) converted(boxes ...*box) {
	w.t.Helper()
	for _, b := range boxes {
		w.eventually(b.name+" is at the floor", func() bool { return !b.store.IsBelowFloor() })
	}
}

func TestStatesAtDifferentIndexesAreConvertedOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	boxes := w.cluster("a", "b", "c")
	a, b, c := boxes[0], boxes[1], boxes[2]
	a.mustWrite("one")
	c.kill()
	a.mustWrite("two")
	b.reads(a)
	a.kill()
	b.kill()

	for _, x := range boxes {
		x.more = higherFloor
	}
	c.start()
	b.start()
	w.converted(b, c)
	c.mustWrite("three")

	a.start()
	w.converted(a)
	w.identical(a, 3)
	if got := a.written(); !got["one"] || !got["two"] || !got["three"] {
		t.Errorf("got the writes %v, want all three", got)
	}
}

func TestAFollowerBelowTheFloorGetsTheLeadersStateAndNoWriteIsLost(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.cluster("a", "b", "c")
	leader, follower := w.leader(), w.follower()
	follower.kill()
	follower.change("UPDATE audit_bounds SET converting = 1")
	follower.start()

	writes := 0
	w.eventually("the follower is at the floor", func() bool {
		leader.mustWrite(fmt.Sprint("write-", writes))
		writes++
		return !follower.store.IsBelowFloor()
	})

	w.identical(leader, 3)
	if got := len(follower.written()); got < writes {
		t.Errorf("got %d writes, want %d", got, writes)
	}
}

func TestAConversionThatOnlyItsLeaderHasIsReplaced(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	boxes := w.cluster("a", "b", "c")
	a, b, c := boxes[0], boxes[1], boxes[2]
	a.mustWrite("one")
	b.reads(a)
	c.reads(a)
	for _, x := range boxes {
		x.kill()
	}

	// b and c begin a term of their own, which a's state will lack.
	b.start()
	c.start()
	b.mustWrite("two")
	c.reads(b)
	b.kill()
	c.kill()

	a.plantConverted()
	for _, x := range boxes {
		x.more = higherFloor
		x.start()
	}
	w.converted(b, c)
	a.mustWrite("three")
	w.identical(a, 3)
	if got := a.written(); !got["two"] {
		t.Errorf("got the writes %v, want the majority's too", got)
	}
}

// plantConverted leaves what a leader has that is killed right after it wrote its converted snapshot.
func (b *box) plantConverted() {
	t := b.w.t
	t.Helper()
	b.start()
	conf := b.node.raft.GetConfiguration().Configuration()
	b.kill()

	b.more = higherFloor
	store, err := b.openStore(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	snapshots, err := startup.Snapshots(b.dir, nil)
	if err != nil {
		t.Fatal(err)
	}

	job := conversion.Job{Store: store, Tail: func(func(*raft.Log, error) bool) {}, Index: store.Applied() + indexGap, Term: store.AppliedTerm()}
	_, codec := raft.NewInmemTransport("")
	sink, err := snapshots.Create(raft.SnapshotVersionMax, job.Index, job.Term, conf, 1, codec)
	if err != nil {
		t.Fatal(err)
	}
	_, err = job.Write(t.Context(), sink)
	if err := errors.Join(err, sink.Close()); err != nil {
		t.Fatal(err)
	}
}

// forget runs write while the controller follows, and then puts back its earlier state, as a power cut may.
func (b *box) forget(write func()) {
	t := b.w.t
	t.Helper()
	earlier := filepath.Join(t.TempDir(), "state")
	if err := b.store.CopyTo(t.Context(), earlier); err != nil {
		t.Fatal(err)
	}

	write()
	b.kill()
	if err := errors.Join(os.RemoveAll(startup.StateDir(b.dir)), os.Rename(earlier, startup.StateDir(b.dir))); err != nil {
		t.Fatal(err)
	}
}

func TestARepeatedConversionThatWouldRefuseACommandChangesNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	boxes := w.cluster("a", "b", "c")
	a, b, c := boxes[0], boxes[1], boxes[2]
	b.forget(func() {
		c.forget(func() {
			a.mustWrite("one")
			refused := state.Proposal{Actor: "tester", Command: &clusterv1.RevokeControllerToken{Id: "unknown"}}
			if _, err := a.node.Propose(t.Context(), refused); !fault.Is(err, fault.NotFound) {
				t.Fatalf("got %v, want a command that is logged and refused", err)
			}
			b.reads(a)
			c.reads(a)
			a.kill()
		})
	})
	a.plantConverted()

	for _, x := range boxes {
		x.more = higherFloor
	}
	b.start()
	c.start()
	var leader *box
	w.eventually("b or c leads", func() bool {
		if i := slices.IndexFunc(boxes[1:], func(x *box) bool { return x.node.raft.State() == raft.Leader }); i >= 0 {
			leader = boxes[1+i]
		}
		return leader != nil
	})
	a.start()
	w.eventually("the leader hears from a", func() bool { return leader.node.contacts.fresh(a.nodeID) })

	err := leader.node.writeState(t.Context(), io.Discard, leader.node.raft.LastIndex(), leader.node.raft.CurrentTerm())
	wantReason(t, err, fault.Refused, "conversion-failed")
	for _, x := range boxes[1:] {
		wantReason(t, x.node.MissingState(), fault.Unavailable, "below-floor")
	}
}

func TestAnotherVoterConvertsIfTheLeaderCannot(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	boxes := w.cluster("a", "b")
	a, b := boxes[0], boxes[1]
	a.mustWrite("one")
	b.reads(a)
	a.kill()
	b.kill()

	a.more = []state.Module{{Name: "floor", Alterations: []state.Alteration{{Number: 9401, SQL: `ALTER TABLE missing ADD COLUMN flag TEXT`}}}}
	b.more = higherFloor
	a.start()
	b.start()
	w.converted(a, b)
	if got := a.written(); !got["one"] {
		t.Errorf("got the writes %v, want one", got)
	}
}
