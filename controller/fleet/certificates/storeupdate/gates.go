package storeupdate

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// Moving describes a claimed or finished move of one store.
type Moving struct {
	Cluster, Node string
	Incarnation   uint64
	Store         string
	Kind          agentv1.MoveKind
	Generation    uint64
	PlanHash      []byte
	// Outcome and Detail are set only in calls to Moved.
	Outcome agentv1.MoveOutcome
	Detail  string
}

// Gates lets packages that coordinate many nodes (rollouts and rotations) take part in moves. Its methods run in Apply
// and are pure, except for the tables that they own.
type Gates interface {
	// MayMove is called for each claim, after fleet's own checks. If owned is true, the gate has limited how many nodes
	// move at once, and fleet skips its rule of one node at a time.
	MayMove(a *state.Apply, m Moving) (owned bool, err error)
	// Moved receives the outcome of a claim, after the store's row is updated.
	Moved(a *state.Apply, m Moving) error
	// MayRaise is called before an operator or GrowTrust raises a store's generation. For all stores of a cluster, node
	// is the cluster's name and store is empty. RaiseStore does not call it.
	MayRaise(a *state.Apply, node, store string) error
}

// TrustGates is an optional interface of Gates. It knows which authorities a store must trust by now.
type TrustGates interface {
	// TrustToProve returns the authorities whose certificates the store must accept on each port that asks for client
	// certificates, in addition to the neighbour's own. Their anchors arrived with the store's current wave or earlier. It
	// returns none if the store's wave has not opened.
	TrustToProve(a *state.Apply, node, store string) (authorities []string, err error)
}

// AllGates calls several Gates in order. The first refusal wins.
type AllGates []Gates

// trustToProve returns the authorities of all gates, sorted and without duplicates.
func (g AllGates) trustToProve(a *state.Apply, node, store string) (out []string, err error) {
	for _, x := range g {
		t, ok := x.(TrustGates)
		if !ok {
			continue
		}
		list, err := t.TrustToProve(a, node, store)
		if err != nil {
			return nil, err
		}
		out = append(out, list...)
	}
	slices.Sort(out)
	return slices.Compact(out), nil
}

func (g AllGates) mayMove(a *state.Apply, m Moving) (owned bool, err error) {
	for _, x := range g {
		o, err := x.MayMove(a, m)
		if err != nil {
			return false, err
		}
		owned = owned || o
	}
	return owned, nil
}

func (g AllGates) notifyMoved(a *state.Apply, m Moving) error {
	for _, x := range g {
		if err := x.Moved(a, m); err != nil {
			return err
		}
	}
	return nil
}

// MayRaise asks every gate before a store's generation is raised.
func (g AllGates) MayRaise(a *state.Apply, node, store string) error {
	for _, x := range g {
		if err := x.MayRaise(a, node, store); err != nil {
			return err
		}
	}
	return nil
}
