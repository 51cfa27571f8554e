package rotation_test

import (
	"fmt"
	"testing"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// stop stops a node's Cassandra, and start starts it with its current files. An agent that starts first updates them
// (csm-agent ensure --before-start). A late agent does not.
func (w *world) stop(m *member) { w.down[m.name] = true; w.gossip() }

func (w *world) startCassandra(m *member) { delete(w.down, m.name); w.gossip() }

// act lets the leader and some agents work for a number of rounds.
func (w *world) act(rounds int, agents ...*member) {
	for range rounds {
		w.tick()
		for _, m := range agents {
			if m.pending() {
				_ = m.move()
			}
		}
	}
}

// stranger returns a member without an agent. It trusts the CA old, and its files never change.
func (w *world) stranger(node string) *member {
	m := w.join(node, len(w.nodes)+1)
	m.firstInstall()
	w.nodes = append(w.nodes, m)
	w.gossip()
	c, err := m.claim(first)
	w.must(err)
	w.must(m.finish(c))
	w.must(w.fleet.Revoke(ctx, m.name, "its agent is gone", ann))
	return m
}

// Each history ends in an outage unless one gate stops it. With alone, no other gate does.
var outages = []struct {
	gate, name string
	alone      bool
	live       func(w *world)
}{
	{"up", "a node is down while trust is distributed, and its Cassandra starts before its agent", false, func(w *world) {
		w.start(young)
		w.stop(w.nodes[2])
		w.run(8)
		w.startCassandra(w.nodes[2])
	}},
	{"up", "a node is proved, goes down, and its disk is put back to the day before", true, func(w *world) {
		w.start(young)
		w.act(1, w.nodes...)
		m := w.nodes[2]
		w.stop(m)
		delete(m.trusted, young)
		m.files()
		w.act(8, w.nodes[:2]...)
		w.startCassandra(m)
	}},
	{"enrolled", "a member has no agent that could change its trust", false, func(w *world) {
		m := w.stranger("n4")
		w.start(young)
		w.act(8, w.nodes[:3]...)
		if m.trusted[young] {
			w.t.Fatal("the stranger was changed")
		}
	}},
	{"trust-proved", "a truststore is put back by hand when it was proved", true, func(w *world) {
		w.start(young)
		w.act(1, w.nodes...)
		delete(w.nodes[0].trusted, young)
		w.nodes[0].files()
		w.must(w.nodes[0].report())
		w.act(8, w.nodes[1:]...) // the agent of the first is stopped
	}},
	{"ring-known", "only one node tells of a member that the others have not met", false, func(w *world) {
		m := w.stranger("n4")
		w.nodes = w.nodes[:3]
		w.gossip() // only the first node still reports it
		v := w.nodes[0].instance.Ring
		w.nodes[0].instance.Ring = &agentv1.RingView{Source: "nodetool", Members: append(append([]*agentv1.RingMember{}, v.Members...),
			&agentv1.RingMember{HostId: m.id, Address: []byte{10, 0, 0, 4}, Up: true, State: agentv1.RingState_RING_STATE_NORMAL})}
		w.must(w.nodes[0].report())
		w.start(young)
		w.act(8, w.nodes...)
		w.nodes = append(w.nodes, m)
	}},
	{"leaf-proved", "a retire is asked for while a node still serves a leaf of the CA before", true, func(w *world) {
		r := w.start(young)
		w.act(1, w.nodes...)
		w.act(10, w.nodes[:2]...)
		_ = w.retire(r.Name)
		w.act(6, w.nodes[:2]...)
	}},
}

func TestNoLifeEndsInAnOutage(t *testing.T) {
	t.Parallel()
	for _, o := range outages {
		for _, emergency := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s: %s, emergency %v", o.gate, o.name, emergency), func(t *testing.T) {
				w := newWorldWith(t, 3, "", eager{})
				w.emergency = emergency
				o.live(w)
				w.unbroken("in the end")
			})
		}
	}
}

// Without its gate the history must end in an outage. Otherwise the gate is unnecessary, or this test is blind.
func TestWithoutItsGateTheSameLifeEndsInAnOutage(t *testing.T) {
	t.Parallel()
	for _, o := range outages {
		if !o.alone {
			continue // other gates prevent it too; the table of faults covers this one
		}
		t.Run(o.gate, func(t *testing.T) {
			w := newWorldWith(t, 3, o.gate, eager{})
			o.live(w)
			if w.broken() == "" {
				t.Errorf("no outage without the gate %s", o.gate)
			}
		})
	}
}
