package rotation

import (
	"errors"
	"testing"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// NewWithout is New with one gate taken out.
func NewWithout(gate string, read registry.Reader, log state.Log, clock clockwork.Clock, w Waves) *Rotations {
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

// AllowsBySubset reports whether a claim is granted without a look at all nodes.
func AllowsBySubset(a *state.Apply, mv storeupdate.Moving) (bool, error) {
	r, _, err := runningRotation(a.Context(), a.Querier(), mv.Cluster)
	if err != nil {
		return false, err
	}
	return MoveGuard{All()}.allowsBySubset(a.Context(), a.Querier(), a.Now, r, mv)
}

// ViewOf returns what the gates know of a cluster's rotation.
func ViewOf(a *state.Apply, cluster string) (View, error) {
	r, _, err := runningRotation(a.Context(), a.Querier(), cluster)
	if err != nil {
		return View{}, err
	}
	return newViewLoader(a.Context(), a.Querier(), a.Now, r).ringView(nil)
}

// CloseLinks asks a view's members to close the connections of a stage.
func CloseLinks(a *state.Apply, v View, stage ring.LinkStage) error {
	d := machine{}.newDecider(&state.Deciding{}, row{})
	return errors.Join(d.closeLinks(v, Decision{Nodes: v.Members, Stage: stage}), d.writeAll(a))
}

// RetryLinks is what a resume does to the requests.
func RetryLinks(a *state.Apply, v View) error {
	d := machine{}.newDecider(nil, row{})
	d.retryLinks(v)
	return d.writeAll(a)
}

func (d *decider) writeAll(a *state.Apply) (err error) {
	for _, e := range d.result.Effects {
		err = errors.Join(err, d.write(a, d.r, e))
	}
	return err
}
