package rotation_test

import (
	"encoding/hex"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// A trouble lasts for the whole test. It changes the last member's report, or the ring that all members report.
type trouble func(*member, *agentv1.RingMember)

func rebuilds(m *member, _ *agentv1.RingMember) {
	m.instance.Health.Works = []*agentv1.Work{{Kind: "stream", Detail: "Rebuild"}}
}

func failsQuorumRead(m *member, _ *agentv1.RingMember) {
	m.instance.Health.Probes = []*agentv1.RangeProbe{{HostId: m.w.nodes[0].id,
		Answers: []*agentv1.ProbeAnswer{{Consistency: "QUORUM", Error: "unavailable"}}}}
}

func ignoresHealthChecks(m *member, _ *agentv1.RingMember) { m.instance.Health = nil }

func inState(s agentv1.RingState) trouble {
	return func(_ *member, seen *agentv1.RingMember) { seen.State = s }
}

// answer lets all agents answer the newest health check.
func (w *world) answer(t trouble) {
	w.t.Helper()
	for _, m := range w.nodes {
		m.instance.Health = &agentv1.HealthFacts{Look: m.target().Look}
	}

	last := len(w.nodes) - 1
	t(w.nodes[last], w.nodes[0].instance.Ring.Members[last])
	for _, m := range w.nodes {
		w.must(m.report())
	}
}

// runWith runs a rotation until it needs the retire or has ended, or for more rounds than that takes.
func (w *world) runWith(t trouble, name string) rotation.Rotation {
	w.t.Helper()
	for range 16 {
		w.answer(t)
		w.log.Clock.Advance(2 * time.Minute)
		w.run(1)

		if r := w.get(name); r.Phase.Ended() || r.Phase == phases.Reissued && !r.Emergency {
			break
		}
	}
	return w.get(name)
}

// startWithoutLinks starts a rotation for agents that report no connections.
func (w *world) startWithoutLinks() string {
	w.t.Helper()
	name := w.start(young).Name
	w.except(name, "links")
	return name
}

func (w *world) except(name, exception string) {
	w.t.Helper()
	_, err := w.rotations.Control(ctx, name, "resume", "a test", ann, exception)
	w.must(err)
}

func wantRemedy(t *testing.T, reasons []rotation.Reason, want string) {
	t.Helper()
	if !slices.ContainsFunc(reasons, func(r rotation.Reason) bool { return strings.Contains(r.Remedy, want) }) {
		t.Fatalf("reasons: got %+v, want a remedy with %q", reasons, want)
	}
}

func TestAnEmergencyGoesOnByItselfOrByTheExceptionThatItNames(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name    string
		trouble trouble
		keep    []string
		except  string
	}{
		{"a rebuild", rebuilds, nil, ""},
		{"a member joins", inState(agentv1.RingState_RING_STATE_JOINING), nil, ""},
		{"a member leaves", inState(agentv1.RingState_RING_STATE_LEAVING), nil, ""},
		{"a member moves", inState(agentv1.RingState_RING_STATE_MOVING), nil, ""},
		{"a rebuild, and the wait is kept", rebuilds, []string{"streams"}, "streams"},
		{"a member leaves, and the wait is kept", inState(agentv1.RingState_RING_STATE_LEAVING), []string{"streams"}, "streams"},
		{"a quorum read fails", failsQuorumRead, nil, "health"},
		{"an agent reports no health", ignoresHealthChecks, nil, "health"},
	}
	cases := tier.Sample(t, "a rebuild", "a member leaves, and the wait is kept", "a quorum read fails")
	for _, tt := range tests {
		cases.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, 3)
			w.emergency, w.keep = true, tt.keep
			w.answer(tt.trouble)
			name := w.startWithoutLinks()

			if tt.except != "" {
				wantRemedy(t, w.runWith(tt.trouble, name).Reasons, "--except "+tt.except)
				w.except(name, tt.except)
			}

			phaseIs(t, w.runWith(tt.trouble, name), phases.Done)
			w.ends(name, phases.Done, young, old)
		})
	}
}

func TestARotationThatWaitsForAStreamCanMakeRoomForAnEmergency(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 3)
	name := w.start(young).Name
	w.until(name, phases.Reissued)
	w.answer(rebuilds)
	w.must(w.turn(name))

	wantRemedy(t, w.runWith(rebuilds, name).Reasons, "--except streams")

	w.except(name, "streams")
	phaseIs(t, w.runWith(rebuilds, name), phases.RolledBack)
}

// A real agent changes no files while Cassandra bootstraps, because the CQL port is closed.
func TestAnEmergencyWaitsForAJoiningMemberWithoutTheNewTrustUntilItIsSetAside(t *testing.T) {
	t.Parallel()
	for _, hasAgent := range []bool{true, false} {
		w := newWorld(t, 4)
		w.emergency = true
		joiner, joins := w.nodes[3], inState(agentv1.RingState_RING_STATE_JOINING)
		if !hasAgent {
			w.must(w.fleet.Revoke(ctx, joiner.name, "a test", ann))
			joiner.instance.Ring.Members[3].State, joins = agentv1.RingState_RING_STATE_JOINING, func(*member, *agentv1.RingMember) {}
			w.nodes = w.nodes[:3]
		}
		w.answer(joins)
		name := w.startWithoutLinks()

		w.down[joiner.name] = true // the agent does nothing, but the peers see the member up
		held := w.runWith(joins, name)
		phaseIs(t, held, phases.Distribute)
		wantRemedy(t, held.Reasons, "until Cassandra's CQL port is open. To go on without it, stop its Cassandra and run `csm rotation set-aside")

		w.nodes[0].instance.Ring.Members[3].Up, joiner.instance.Running = false, false
		w.answer(joins)
		w.setAside(name, joiner)
		phaseIs(t, w.runWith(joins, name), phases.Done)
	}
}

func TestAnEmergencyRunsDuringAnUpgradeOfCassandra(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name, version string
		keep          []string
		wantBlocked   bool
	}{
		{"two release lines", "4.1.10", nil, false},
		{"the check is kept", "4.1.10", []string{"one-version"}, true},
		{"a release that cannot reload", "3.11.17", nil, true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			w := newWorld(t, 3)
			w.emergency, w.keep, w.nodes[1].instance.CassandraVersion = true, tt.keep, tt.version
			w.gossip()

			plan, err := w.rotations.Plan(ctx, w.wanted(young))
			w.must(err)
			if got := len(plan.Blockers) > 0; got != tt.wantBlocked {
				t.Fatalf("blocked: got %v, want %v: %+v", got, tt.wantBlocked, plan.Blockers)
			}
			if !tt.wantBlocked {
				w.ends(w.startWithoutLinks(), phases.Done, young, old)
			}
		})
	}
}

func TestAnEmergencyNamesTheRenewalThatHoldsIt(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 3)
	w.emergency = true

	rollouts, spec := rollout.New(w.log.Store, w.log, w.log.Clock), rollout.DefaultSpec(cluster, rollout.Renew)
	spec.Start = w.log.Clock.Now().Add(72 * time.Hour)
	renewalPlan, err := rollouts.Plan(ctx, spec)
	w.must(err)
	hash, err := hex.DecodeString(renewalPlan.Hash)
	w.must(err)
	renewal, err := rollouts.Start(ctx, spec, hash, "yearly", ann)
	w.must(err)

	plan, err := w.rotations.Plan(ctx, w.wanted(young))
	w.must(err)
	wantRemedy(t, plan.Holds, "csm rollout abort")

	name := w.startWithoutLinks()
	wantRemedy(t, w.get(name).Reasons, "csm rollout abort")

	w.must(rollouts.Set(ctx, renewal, rollout.AbortIt, "an emergency", ann))
	w.ends(name, phases.Done, young, old)
}

func TestAnEmergencyClosesConnectionsPeerByPeerWithoutWaitingForStreams(t *testing.T) {
	t.Parallel()
	w, _ := redialling(t, true)
	for range w.nodes {
		w.asked().finishRequest("done", 3)
	}
	w.run(20)

	got := w.asked().target().CycleOrders
	if !got.GetUrgent() || got.GetMethod() != agentv1.LinkMethod_LINK_METHOD_UNSPECIFIED {
		t.Errorf("orders: got %v, want urgent ones for all peers in turn", got)
	}
}
