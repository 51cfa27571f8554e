package rotation_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// redialling returns a ring of three with old connections, whose rotation has asked the first member to redial.
func redialling(t *testing.T, isEmergency bool) (*world, string) {
	w := newWorld(t, 3)
	w.emergency = isEmergency
	w.reportLinks(&agentv1.LinkFacts{Old: 4, Drains: true, FollowsOrders: true}, w.nodes...)

	r := w.start(young)
	for i := 0; i < 40 && w.get(r.Name).Phase != phases.Reissued; i++ {
		w.run(10)
	}
	w.run(2)
	return w, r.Name
}

// asked returns the only running member with an open request.
func (w *world) asked() *member {
	w.t.Helper()
	all := slices.DeleteFunc(slices.Clone(w.nodes), func(m *member) bool { return w.down[m.name] || m.target().Cycle <= m.instance.Links.Cycled })
	if len(all) != 1 {
		w.t.Fatalf("open requests: got %d, want 1", len(all))
	}
	return all[0]
}

// finishRequest answers a member's request, and lets the leader act.
func (m *member) finishRequest(result string, old uint32) {
	m.w.reportLinks(&agentv1.LinkFacts{Old: old, Drains: true, FollowsOrders: true, Cycled: m.target().Cycle, Result: result, Detail: result}, m)
	m.w.run(2)
}

// wantWait checks what a person is told.
func (w *world) wantWait(message, remedy string) {
	w.t.Helper()
	waits, err := w.rotations.Waits(ctx)
	w.must(err)
	if len(waits) != 1 || !strings.Contains(waits[0].Message, message) || !strings.Contains(waits[0].Remedy, remedy) {
		w.t.Errorf("got the waits %+v, want one with %q and %q", waits, message, remedy)
	}
}

func TestAnEmergencyClosesAllConnectionsAfterTheRetire(t *testing.T) {
	t.Parallel()
	w, name := redialling(t, true)
	for range w.nodes {
		w.asked().finishRequest("done", 3)
	}
	w.run(20)

	for range w.nodes {
		phaseIs(t, w.get(name), phases.Retire)
		if slices.ContainsFunc(w.nodes, func(m *member) bool { return m.trusted[old] }) {
			t.Fatal("a member closes its connections while another still trusts the old CA")
		}
		w.asked().finishRequest("done", 0)
	}
	phaseIs(t, w.get(name), phases.Done)
}

func TestAFailedRedialIsNamedFirstAndRepeatedOnResume(t *testing.T) {
	t.Parallel()
	w, name := redialling(t, false)
	w.asked().finishRequest("done", 3)
	failed := w.asked()
	failed.finishRequest("not-back", 3)
	w.wantWait("n2 has not yet dialled a peer under the new CA: not-back", "csm rotation resume")

	_, err := w.rotations.Control(ctx, name, "resume", "the peer is back", ann)
	w.must(err)
	w.run(2)
	if got := w.asked(); got != failed || got.target().CycleOrders.GetMethod() != agentv1.LinkMethod_LINK_METHOD_REDIAL {
		t.Errorf("got %v for %s, want a redial of %s", got.target().CycleOrders, got.name, failed.name)
	}
}

func TestAPersonIsToldOfAStoppedAgentThatHoldsTheRedials(t *testing.T) {
	t.Parallel()
	w, _ := redialling(t, false)
	m := w.asked()
	w.must(w.fleet.Disconnected(ctx, m.uid, m.incarnation, fmt.Sprint(m.streams)))

	w.log.Clock.Advance(nodehealth.MaxAgentAbsence)
	w.wantWait("n1 has not yet dialled a peer under the new CA: its agent is not connected", "start its agent")
}

func TestTheRequestOfAMemberThatIsSetAsideHoldsNoOther(t *testing.T) {
	t.Parallel()
	w, name := redialling(t, false)
	lost := w.asked()
	w.stop(lost)

	_, err := w.rotations.SetAside(ctx, name, lost.name, lost.incarnation, "its board is broken", ann)
	w.must(err)
	w.run(2)
	w.asked().finishRequest("done", 1)
	w.asked().finishRequest("done", 1)

	if got := w.get(name).Reasons; slices.ContainsFunc(got, func(r rotation.Reason) bool { return r.Code == "links" }) {
		t.Errorf("got %v, want no wait for links", got)
	}
}
