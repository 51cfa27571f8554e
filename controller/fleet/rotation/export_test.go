package rotation

import (
	"testing"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/fleet/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// NewWithout is New with one gate taken out.
func NewWithout(gate string, read fleet.Reader, log state.Log, clock clockwork.Clock, w Waves) *Rotations {
	r := New(read, log, clock, w)
	r.gates = r.gates.Without(gate)
	return r
}

// ModuleWithout returns the state machine without one gate, so that a test can show what the gate prevents.
func ModuleWithout(gate string, w Waves) state.Module {
	return machine{All().Without(gate), w}.module()
}

// NameAtMost limits the number of named clients until the test ends.
func NameAtMost(t testing.TB, n int) {
	was := maxClients
	maxClients = n
	t.Cleanup(func() { maxClients = was })
}

// GuardWithout returns the guard without one gate.
func GuardWithout(gate string) MoveGuard { return MoveGuard{All().Without(gate)} }

// MoveOneIn sets the share of a large ring that moves at once, until the test ends.
func MoveOneIn(t testing.TB, n int) {
	was := ring.NodesPerMove
	ring.NodesPerMove = n
	t.Cleanup(func() { ring.NodesPerMove = was })
}
