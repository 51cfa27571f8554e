package rotation_test

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// podJoins enrols any node as package pods does with a pod that has kept its volume.
func podJoins() state.Module {
	join := func(a *state.Apply, c *clusterv1.JoinPod) (*clusterv1.JoinNodeReply, error) {
		n, err := fleetdb.ReadNode(a, c.Pod)
		if err != nil {
			return nil, err
		}
		key := sha256.Sum256(fmt.Append(nil, a.Index))
		return joining.Enrol(a, joining.Enrolment{Node: n.Name, UID: n.UID, Incarnation: n.Incarnation, Key: key[:], KeepsVolume: true,
			Facts: &agentv1.AgentFacts{Mode: n.Agent.Mode, Machine: n.Agent.Machine}, Agent: []byte{}, Instance: []byte{}})
	}
	return state.Module{Name: "pods", Commands: func(r *state.Registry) { state.Handle(r, join) }}
}

// replacePod requires that the new pod may claim a move before its Cassandra starts.
func (m *member) replacePod(kind agentv1.MoveKind) {
	w := m.w
	w.t.Helper()
	w.log.Must(w.t, &clusterv1.JoinPod{Pod: m.name})
	m.incarnation++
	w.down[m.name] = true
	w.gossip()
	claim, err := m.claim(kind)
	w.must(err)
	w.must(m.done(claim, agentv1.MoveOutcome_MOVE_OUTCOME_REFUSED))
	w.down[m.name] = false
	w.gossip()
}

func TestANewPodKeepsItsPlaceInARotation(t *testing.T) {
	t.Parallel()
	cases := tier.Sample(t, "reissue")
	for _, phase := range []phases.Phase{phases.Distribute, phases.Reissue, phases.Reissued} {
		cases.Run(string(phase), func(t *testing.T) {
			w := newWorld(t, 3)
			name := w.start(young).Name
			for i := 0; i < 100 && w.get(name).Phase != phase; i++ {
				w.run(1)
			}
			w.nodes[2].replacePod(renew)
			if end := w.finishRotation(name); end.Phase != phases.Done || slices.Contains(w.leaves(), old) {
				t.Errorf("phase %s, leaves %v", end.Phase, w.leaves())
			}
		})
	}
}

func TestATakeOverIsRolledBackOnANewPod(t *testing.T) {
	t.Parallel()
	w := adoptedWith(t, 3, "", rotation.Rollouts{})
	w.nodes[0].replacePod(agentv1.MoveKind_MOVE_KIND_TRUST)
	w.run(1)
	name := w.takenTo(3).Name
	w.nodes[1].replacePod(renew)
	w.run(2)
	w.must(w.turn(name))
	if end := w.finishRotation(name); end.Phase != phases.RolledBack || slices.Contains(w.foreign(), false) {
		t.Errorf("phase %s, leaves %v", end.Phase, w.leaves())
	}
}
