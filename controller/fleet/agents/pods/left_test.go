package pods_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// ringOf returns the facts of the member own, who sees the members with these numbers.
func ringOf(own byte, members ...byte) *agentv1.InstanceFacts {
	facts := &agentv1.InstanceFacts{Running: true, HostId: fmt.Sprintf("00000000-0000-0000-0000-%012x", own), Ring: &agentv1.RingView{Source: "nodetool"}}
	for _, i := range members {
		facts.Ring.Members = append(facts.Ring.Members, &agentv1.RingMember{HostId: append(make([]byte, 15), i), Address: []byte{10, 244, 0, i},
			Up: true, State: agentv1.RingState_RING_STATE_NORMAL})
	}
	return facts
}

// visit connects a node's agent with these facts, and disconnects it.
func (f fixture) visit(name string, facts *agentv1.InstanceFacts) {
	n, err := f.Fleet.GetNode(f.t.Context(), name)
	f.want(err, "")
	report, err := registry.Report{UID: n.UID, Incarnation: n.Incarnation, Agent: &agentv1.AgentFacts{GenerationCounter: 1}, Instance: facts}.Encode()
	f.want(err, "")

	f.want(f.Fleet.Connected(f.t.Context(), report, "csm1", name), "")
	f.want(f.Fleet.Disconnected(f.t.Context(), n.UID, n.Incarnation, name), "")
}

func (f fixture) stateAfterWatch(name string) string {
	f.want(f.RemoveLeft(f.t.Context()), "")
	n, err := f.Fleet.GetNode(f.t.Context(), name)
	if fault.Is(err, fault.NotFound) {
		return "deleted"
	}

	f.want(err, "")
	return n.State
}

func report(a *resttest.Agent, facts *agentv1.InstanceFacts) {
	a.Instance = facts
	a.Report()
}

func TestOnlyAPodThatIsLongAwayAndOutOfTheRingIsRemoved(t *testing.T) {
	for name, tt := range map[string]struct {
		away    time.Duration
		witness *agentv1.InstanceFacts
		want    string
	}{
		"scaled down":                {13 * time.Minute, ringOf(2, 2), "deleted"},
		"the list may be older":      {5 * time.Minute, ringOf(2, 2), "active"},
		"down, but still a member":   {13 * time.Minute, ringOf(2, 1, 2), "active"},
		"the whole ring has stopped": {13 * time.Minute, &agentv1.InstanceFacts{}, "active"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.want(f.join(f.token("first"), "a", "10.244.0.1"), "")
			f.visit(node, ringOf(1, 1, 2))

			host := f.World.Join(prod, "host")
			f.visit(host.Node, ringOf(3, 2, 3))
			report(f.World.Join(prod, "witness"), tt.witness)
			f.Pass(tt.away)

			if got := f.stateAfterWatch(node); got != tt.want {
				t.Errorf("the pod: got %s, want %s", got, tt.want)
			}
			if got := f.stateAfterWatch(host.Node); got != "active" {
				t.Errorf("a host that has left: got %s, want active", got)
			}
			f.want(f.join(f.token("second"), "b", "10.244.0.1"), "")
		})
	}
}
