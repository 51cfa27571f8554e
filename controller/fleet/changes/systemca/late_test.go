package systemca_test

import (
	"slices"

	"pgregory.net/rapid"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// lateDecision is a decision of the leader that has not reached the log in time.
type lateDecision struct {
	deliver func() error
	// after is the index of the last entry that the leader had read.
	after uint64
	// excepted is the party that the command names, or nil.
	excepted *being
	isStored bool
}

// delay lets the leader decide a command, and keeps the decision back.
func (k *walk) delay(t *rapid.T) {
	d := &lateDecision{after: k.log.Store.Applied()}
	k.log.Intercept(func(deliver func() error) bool {
		d.deliver = deliver
		return false
	})

	verb := rapid.SampledFrom([]string{"advance", "advance", "retire", "resume", "resume", "except", "pause", "rollback"}).Draw(t, "what")
	var err error
	switch verb {
	case "advance":
		err = k.propose(&clusterv1.AdvanceSystemRotation{Name: k.rotation})
	case "retire":
		err = k.raw()
	case "except":
		d.excepted = k.pick(t)
		err = k.control("resume", "gone", d.excepted.name)
	default:
		err = k.control(verb, "walk")
	}
	k.log.Intercept(nil)
	if !fault.Is(err, fault.Unknown) {
		t.Fatalf("a delayed decision: got %v, want an unknown outcome", err)
	}

	k.late = append(k.late, d)
	stops := verb == "pause" || verb == "rollback" // if many of these arrived, few walks would reach the retire
	if !stops && rapid.Bool().Draw(t, "in time") {
		k.arrive(t, d)
	}
}

// deliver appends a delayed decision to the log, perhaps not for the first time, or drops it.
func (k *walk) deliver(t *rapid.T) {
	if len(k.late) == 0 {
		t.Skip("no decision is on its way")
	}

	i := rapid.IntRange(0, len(k.late)-1).Draw(t, "which")
	if rapid.IntRange(0, 3).Draw(t, "fate") == 3 {
		k.late = slices.Delete(k.late, i, i+1)
		return
	}
	k.arrive(t, k.late[i])
}

// arrive checks that a decision is stored at most once, and only if no other command came between.
func (k *walk) arrive(t *rapid.T, d *lateDecision) {
	isNext, before := k.log.Store.Applied() == d.after, k.now()
	err := d.deliver()

	if isNext {
		if fault.HasReason(err, state.DecisionStale) {
			t.Fatalf("a decision on the present state was refused: %v", err)
		}
		if d.isStored = err == nil; d.isStored && d.excepted != nil {
			d.excepted.named = true
		}
		return
	}

	if err == nil && !d.isStored {
		t.Fatalf("the decision after entry %d was accepted as entry %d", d.after, k.log.Store.Applied())
	}
	if after := k.now(); after.Revision != before.Revision {
		t.Fatalf("a stale or repeated decision has changed the rotation: got %+v, want %+v", after, before)
	}
}
