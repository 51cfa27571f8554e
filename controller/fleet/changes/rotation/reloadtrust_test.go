package rotation_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// withoutClientAuth is an onboarded ring of another CA whose internode ports ask for no certificate.
func withoutClientAuth(w *world, size int) *world {
	w.t.Helper()
	for i := range size {
		m := w.theirMember(fmt.Sprint("n", i+1), i+1)
		m.instance.Internode = &agentv1.TLSSection{Enabled: true, Mode: "all", ClientAuth: "false"}
		w.nodes = append(w.nodes, m)
	}
	w.gossip()
	w.must(w.fleet.Onboard(ctx, cluster, "trust first", ann))
	for _, m := range w.nodes {
		w.must(m.move())
	}
	return w
}

func hasCode(reasons []rotation.Reason, code string) bool {
	return slices.ContainsFunc(reasons, func(r rotation.Reason) bool { return r.Code == code })
}

// failMove lets a node roll its pending move back, as its agent does after a failed reload.
func (m *member) failMove() {
	m.w.t.Helper()
	claim, err := m.claim(m.target().Stores[0].Move)
	m.w.must(err)
	m.w.must(m.done(claim, agentv1.MoveOutcome_MOVE_OUTCOME_ROLLED_BACK))
}

func TestARingWithoutClientAuthIsTakenOverGivenBackAndTakenOverAgain(t *testing.T) {
	t.Parallel()
	cases := tier.Sample(t, "1 members", "2 members")
	for size := 1; size <= 3; size++ {
		cases.Run(fmt.Sprint(size, " members"), func(t *testing.T) {
			w := withoutClientAuth(newWorld(t, 0), size)
			plan, err := w.rotations.Plan(ctx, w.wanted(old))
			w.must(err)
			for _, m := range plan.Members {
				if m.InternodeProof != "reload" {
					t.Errorf("%s: got the internode proof %q, want reload", m.Name, m.InternodeProof)
				}
				if len(m.Unprovable) != 1 || !strings.Contains(m.Unprovable[0], "asks for no certificate") {
					t.Errorf("the plan says of %s: %q", m.Name, m.Unprovable)
				}
			}
			r := w.start(old)
			w.until(r.Name, phases.Reissued)
			w.must(w.turn(r.Name))
			w.ends(r.Name, phases.RolledBack, theirs, young)
			w.forget()
			w.ends(w.start(old).Name, phases.Done, old, young)
		})
	}
}

func TestNoLeafIsReplacedUntilEveryTruststoreIsReloaded(t *testing.T) {
	t.Parallel()
	for name, spoil := range map[string]func(*member){
		"the anchor is gone":             func(m *member) { delete(m.trusted, old); m.files() },
		"the file changed after reload":  func(m *member) { m.store.TruststoreSha256 = m.theirLeaf() },
		"the owner changed the keystore": func(m *member) { m.store.LeafSha256, m.store.KeystoreSha256 = theirAnchor[:], theirAnchor[:] },
	} {
		for size := 2; size <= 3; size++ {
			t.Run(fmt.Sprint(name, ", ", size, " members"), func(t *testing.T) {
				w := withoutClientAuth(newWorldWith(t, 0, "", eager{}), size)
				r := w.start(old)
				w.tick()
				for _, m := range w.nodes {
					w.must(m.move())
				}
				w.tick()
				w.tick()
				phaseIs(t, w.get(r.Name), phases.Reissue)
				last := w.nodes[size-1]
				spoil(last)
				w.must(last.report())
				wantReason(t, w.nodes[0].move(), "gate-trust-proved")
			})
		}
	}
}

func TestAFailedReloadKeepsATakeoverInDistribute(t *testing.T) {
	t.Parallel()
	w := withoutClientAuth(newWorldWith(t, 0, "", eager{}), 3)
	r := w.start(old)
	w.tick()
	w.must(w.nodes[0].move())
	w.must(w.nodes[1].move())
	w.nodes[2].failMove()
	w.tick()
	w.tick()
	phaseIs(t, w.get(r.Name), phases.Distribute)
}

func TestOneNodeGoesFirstAndAFailureAfterItWarnsOfTheOthers(t *testing.T) {
	t.Parallel()
	w := withoutClientAuth(newWorld(t, 0), 3)
	r := w.start(old)
	w.until(r.Name, phases.Reissue)
	next := func() *member {
		t.Helper()
		for range 10 {
			w.tick()
			if told := slices.DeleteFunc(slices.Clone(w.nodes), func(m *member) bool { return !m.behind() }); len(told) == 1 {
				return told[0]
			}
		}
		t.Fatalf("no single node is asked to move: %+v", w.get(r.Name).Reasons)
		return nil
	}
	w.must(next().move())
	next().failMove()
	w.tick()
	w.tick()
	if got := w.get(r.Name); got.State != "halted" || !hasCode(got.Reasons, "trust-by-reload") {
		t.Fatalf("%s: %+v", got.State, got.Reasons)
	}
	w.must(w.turn(r.Name))
	w.ends(r.Name, phases.RolledBack, theirs, young)
}
