package systemca_test

import (
	"crypto/sha256"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"

	fleetphases "github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/systemca"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// walk is a random history of a system whose CA is rotated. No order of events may lock out a live party, and once all
// parties are healthy again, the rotation must end.
type walk struct {
	*beings
	joined int
	late   []*lateDecision
	// reached counts steps by phase, and ends counts walks by their last phase.
	reached, ends map[fleetphases.Phase]int
}

func (k *walk) pick(t *rapid.T) *being { return rapid.SampledFrom(k.all).Draw(t, "who") }

// does performs one spontaneous action of a random party.
func (k *walk) does(t *rapid.T) {
	b := k.pick(t)
	if !b.live() {
		return
	}
	switch rapid.SampledFrom([]string{"follow", "sign", "take", "lose", "seen", "seen"}).Draw(t, "what") {
	case "follow":
		k.follow(b)
	case "sign":
		if b.coming == nil && (k.due(b) || rapid.IntRange(0, 4).Draw(t, "by time") == 0) && k.reachable(b) {
			k.must(k.sign(b))
		}
	case "take":
		b.take()
	case "lose":
		b.coming = nil
	case "seen":
		k.seen(b)
	}
}

// round lets most parties do their work, so that walks reach the later phases.
func (k *walk) round(t *rapid.T) {
	k.log.Clock.Advance(6 * time.Second)
	for _, b := range rapid.Permutation(k.all).Draw(t, "order") {
		if b.live() && rapid.IntRange(0, 5).Draw(t, "asleep") > 0 {
			b.take()
			k.follow(b)
			if k.due(b) {
				k.must(k.sign(b))
			}
			b.take()
		}
		k.check(t)
	}
	for _, b := range k.all {
		k.seen(b)
	}
	k.must(k.Watch(ctx))
}

// power kills or starts a party. While both roots are trusted, it may also restore a controller from an old disk.
func (k *walk) power(t *rapid.T) {
	b := k.pick(t)
	switch {
	case b.up:
		k.stop(b)
		return
	case b.leaf == nil:
		k.first(b)
		return
	}
	if b.controller() && b.image != nil && len(k.bundle()) == 2 && rapid.IntRange(0, 3).Draw(t, "old disk") == 0 {
		k.log.Clock.Advance(21 * time.Second)
		k.late = nil // no entry takes that long while the log is idle: controllers report sightings every few seconds
		b.image()
	}
	k.wake(b)
}

// first starts a party that was just admitted.
func (k *walk) first(b *being) {
	if b.coming == nil {
		k.must(k.sign(b))
	}
	k.launch(b)
}

// comes adds a controller or an agent, or removes a controller that is down.
func (k *walk) comes(t *rapid.T) {
	switch rapid.SampledFrom([]string{"controller", "agent", "remove"}).Draw(t, "what") {
	case "controller":
		if k.joined++; k.joined <= 2 {
			name := "csm" + string(rune('5'+k.joined))
			k.approve(name)
			k.must(k.propose(&clusterv1.ReportUnsealed{Name: name, Id: name}))
			b := k.being(identity.ControllerID(td, name), resource.Controller(name))
			k.must(k.sign(b))
		}
	case "agent":
		if k.joined++; k.joined <= 3 {
			k.join("n" + string(rune('5'+k.joined)))
		}
	case "remove":
		b := k.pick(t)
		alive := slices.ContainsFunc(k.all, func(x *being) bool { return x != b && x.controller() && x.live() })
		if b.controller() && !b.up && alive {
			k.remove(b.id.Path)
		}
	}
}

func (k *walk) people(t *rapid.T) {
	if k.rotation == "" || k.now().Phase.Ended() {
		k.again()
		return
	}
	switch rapid.SampledFrom([]string{"retire", "retire", "admin", "admin", "rollback", "pause", "resume", "resume", "name",
		"advance", "lie"}).Draw(t, "what") {
	case "retire":
		_ = k.raw()
	case "admin":
		k.admin()
	case "rollback":
		if rapid.IntRange(0, 3).Draw(t, "seldom") == 0 {
			_, _ = k.Control(ctx, k.rotation, "rollback", "walk", "test")
		}
	case "pause":
		_, _ = k.Control(ctx, k.rotation, "pause", "walk", "test")
	case "resume":
		_, _ = k.Control(ctx, k.rotation, "resume", "walk", "test")
	case "name":
		b := k.pick(t)
		if _, err := k.Control(ctx, k.rotation, "resume", "gone", "test", b.name); err == nil {
			b.named = true
		}
	case "advance": // allowed at any time
		_, _ = k.log.Propose(ctx, proposal(&clusterv1.AdvanceSystemRotation{Name: k.rotation}))
	case "lie": // another party's leaf
		a, b := k.pick(t), k.pick(t)
		if c := k.witness(a); c != nil && b.leaf != nil {
			_ = k.ReportSightings(ctx, c.id.Path, false,
				[]systemca.Sighting{{Identity: a.id.String(), Leaf: sha256.Sum256(append([]byte(a.name), b.leaf.Raw...)),
					Trusts: sums(a.roots)}})
		}
	}
}

// again begins another rotation. It excepts again the parties that lost their identity through an earlier exception.
func (k *walk) again() {
	k.begin()
	for _, b := range k.all {
		if b.named = b.named && (b.leaf == nil || k.witness(b) == nil); b.named {
			_, err := k.Control(ctx, k.rotation, "resume", "gone before", "test", b.name)
			k.must(err)
		}
	}
}

func (k *walk) check(t *rapid.T) {
	if b := k.broken(); b != "" {
		t.Fatalf("%s: %+v", b, k.now())
	}
}

// heal brings all parties back, then finishes the running rotation using only operator actions.
func (k *walk) heal(t *rapid.T) {
	if k.rotation == "" {
		return
	}
	for _, b := range k.all {
		switch {
		case b.leaf == nil:
			k.first(b)
		case !b.up:
			k.wake(b)
		}
	}
	if r := k.now(); r.State == "paused" {
		_, err := k.Control(ctx, k.rotation, "resume", "all are well", "test")
		k.must(err)
	}
	for range 60 {
		if k.now().Phase.Ended() {
			k.ends[k.now().Phase]++
			return
		}
		k.runAll()
		k.check(t)
		if r := k.now(); r.Phase == fleetphases.Reissued || r.Phase == fleetphases.Undoing {
			k.admin()
			_ = k.raw()
		}
		k.must(k.Watch(ctx))
	}
	t.Fatalf("all nodes are healthy, and it does not come to an end: %+v", k.now())
}

// run walks through one rotation or more, and ends the last one.
func (k *walk) run(r *rapid.T) {
	k.again()
	r.Repeat(map[string]func(*rapid.T){
		"does": k.does, "does more": k.does, "round": k.round, "round more": k.round, "round again": k.round,
		"tick":  func(*rapid.T) { k.must(k.Watch(ctx)) },
		"power": k.power, "comes": k.comes, "people": k.people,
		"delay": k.delay, "deliver": k.deliver,
		"": func(t *rapid.T) {
			k.check(t)
			k.reached[k.now().Phase]++
		},
	})
	k.heal(r)
}

func TestNoOrderOfEventsCutsAnybodyOff(t *testing.T) {
	// Each walk has a state machine and a CA of its own.
	statetest.Walks(t, 8, 50)
	reached, ends := map[fleetphases.Phase]int{}, map[fleetphases.Phase]int{}
	rapid.Check(t, func(r *rapid.T) {
		k := &walk{beings: newBeings(t), reached: reached, ends: ends}
		k.run(r)
	})
	t.Logf("steps by phase: %v; ends: %v", reached, ends)
}
