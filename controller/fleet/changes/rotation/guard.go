package rotation

import (
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/derived"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// MoveGuard checks each claim against the gates in Apply, because a proof from the start of the phase can become invalid. For
// example, an operator may restore an old truststore in the middle of the reissue. That node would refuse each peer that gets a new
// leaf afterwards, so the next claim is refused.
type MoveGuard struct{ gates Gates }

var _ storeupdate.Gates = MoveGuard{}

// MayMove refuses a leaf from the new CA, and any removal of anchors, while a gate is closed.
func (g MoveGuard) MayMove(a *state.Apply, mv storeupdate.Moving) (owned bool, err error) {
	r, ok, err := runningRotation(a.Context(), a.Querier(), mv.Cluster)
	switch {
	case err != nil:
		return false, err
	case !ok:
		return false, checkWithoutRotation(mv)
	case !r.covers(mv.Store):
		return false, nil
	case mv.Kind == agentv1.MoveKind_MOVE_KIND_TRUST && r.kind == Peer:
		return false, storeupdate.AdoptLeaf(a, mv.Node, mv.Store)
	case mv.Kind == agentv1.MoveKind_MOVE_KIND_TRUST: // more trust cannot split the ring
		return false, nil
	case r.kind == Rekey: // every member trusts the root of both issuers
		return false, nil
	case r.allowsFirstStore(mv):
		return false, nil
	}

	granted, err := g.allowsBySubset(a.Context(), a.Querier(), a.Now, r, mv)
	if err != nil {
		return false, err
	}
	if !granted {
		return false, g.checkAgainstAll(a, r, mv)
	}

	if derived.Verifies(a.Querier()) {
		if err := g.checkAgainstAll(a, r, mv); err != nil {
			panic(fmt.Sprintf("rotation: a few nodes allow a claim of %s that all refuse: %v", mv.Node, err))
		}
	}
	return false, nil
}

// checkWithoutRotation refuses the moves that only a rotation makes safe. A request can outlive its rotation. It would then exchange
// a leaf for one of another CA, while no gate checks that the peers trust that CA.
func checkWithoutRotation(mv storeupdate.Moving) error {
	if mv.Kind != agentv1.MoveKind_MOVE_KIND_TAKE_OVER && mv.Kind != agentv1.MoveKind_MOVE_KIND_GIVE_BACK {
		return nil
	}
	return fault.New(fault.Refused, "rotation-phase",
		"only a rotation replaces or restores a certificate of another CA, and none runs on %s", shortName(mv.Cluster)).
		Do("see `csm rotation list`")
}

// checkAgainstAll checks a claim against every member of the ring.
func (g MoveGuard) checkAgainstAll(a *state.Apply, r row, mv storeupdate.Moving) error {
	s := newViewLoader(a.Context(), a.Querier(), a.Now, r)
	v, err := s.ringView(nil)
	if err != nil {
		return err
	}

	x, ok := s.claimedStore(mv)
	if !ok {
		return nil
	}
	return g.checkClaim(r, v, x, mv)
}

// claimedStore returns the store that a claim is for. The caller must have read the view.
func (s *viewLoader) claimedStore(mv storeupdate.Moving) (Store, bool) {
	for _, x := range s.stored[mv.Node] {
		if x.Name == mv.Store {
			return x, true
		}
	}
	return Store{}, false
}

// checkClaim returns an error if the phase or a gate refuses the claim. It is pure.
func (g MoveGuard) checkClaim(r row, v View, s Store, mv storeupdate.Moving) error {
	step, early := stepOf(r, s, mv.Kind)
	if early != "" {
		return fault.New(fault.Refused, "rotation-phase", "%s; the rotation of %s is in phase %s", early, shortName(r.cluster), r.phase).
			Do("see `csm rotation explain`")
	}
	if reasons := g.gates.Ask(step, v, mv.Node); len(reasons) > 0 {
		return v.refusal(r.cluster, reasons)
	}
	return nil
}

// stepOf returns the step whose gates a claim must pass, or none if the move involves only one CA. If the move belongs
// to a later phase, early says why.
func stepOf(r row, s Store, kind agentv1.MoveKind) (step Step, early string) {
	if kind == agentv1.MoveKind_MOVE_KIND_SHRINK {
		switch r.phase {
		case phases.Retire:
			return StepShrink, ""
		case phases.Withdrawing:
			return StepUnshrink, ""
		}
		return "", "a CA is removed only when no node needs it"
	}
	switch kind {
	case agentv1.MoveKind_MOVE_KIND_TAKE_OVER:
		if r.phase == phases.Reissue || r.phase == phases.Reissued {
			return StepLeaf, ""
		}
		return "", "a certificate of another CA is replaced only when every node trusts CSM's CA"
	case agentv1.MoveKind_MOVE_KIND_GIVE_BACK:
		if r.phase == phases.Undoing {
			return StepBack, ""
		}
		return "", "only the rollback of a take-over restores a certificate of another CA"
	}
	switch {
	case r.kind == Peer:
		return stepOfPeer(r, s, kind), ""
	case s.catchesUp() && r.isStillInUse(s.Signer):
		return "", ""
	case r.kind == Takeover && r.phase.Undo(): // one of our leaves replaces another, and every node trusts both
		return "", ""
	case s.Files == phases.After && s.Signer == r.after: // renews or proves a leaf of the same CA
		return "", ""
	case s.Leaf == phases.After && s.Signer == r.after:
		return "", ""
	case r.renewsOldLeaf(s) && r.phase != phases.Retire:
		return "", ""
	case s.Signer == r.after && r.before != r.after, r.kind == Takeover:
		switch r.phase {
		case phases.Reissue, phases.Reissued:
			return StepLeaf, ""
		case phases.Retire:
			return "", "" // every member trusts the new CA, and the old CA is withdrawn
		}
		return "", "a node gets a certificate of the new CA only when every node trusts that CA"
	case s.Signer == r.before && r.phase == phases.Retire:
		return "", "the old CA is retired, so no node may serve its certificates"
	case s.Leaf == phases.After && !r.phase.Undo():
		return "", "only a rollback returns to a certificate of the old CA"
	}
	return StepBack, ""
}

// isStillInUse reports whether all members serve leaves of an authority, because the reissue has not begun.
func (r row) isStillInUse(authority string) bool {
	return authority == r.before && r.phase == phases.Distribute
}

func (r row) renewsOldLeaf(s Store) bool { return s.Leaf == phases.Before && s.Signer == r.before }

// explainGates returns one fault with the first reason and the number of the others.
func explainGates(cluster string, reasons []Reason) error {
	first := rollout.Worded(cluster, reasons[:1])[0]
	if n := len(reasons) - 1; n > 0 {
		return fault.New(fault.Refused, "gate-"+first.Code, "%s (and %d more reasons)", sentence(first), n).
			Do("%s; all reasons: `csm rotation explain`", first.Remedy)
	}
	return fault.New(fault.Refused, "gate-"+first.Code, "%s", sentence(first)).Do("%s", first.Remedy)
}

// Moved records that a member which was set aside has returned.
func (g MoveGuard) Moved(a *state.Apply, mv storeupdate.Moving) error {
	r, ok, err := runningRotation(a.Context(), a.Querier(), mv.Cluster)
	if err != nil || !ok {
		return err
	}
	asides, err := asidesOf(a.Context(), a.Querier(), r.name)
	if err != nil {
		return err
	}
	for _, x := range asides {
		if x.Node == mv.Node && x.Incarnation == mv.Incarnation {
			return addEvent(a, r, shortName(mv.Node)+", which was set aside, has moved again")
		}
	}
	return nil
}

// MayRaise refuses to change the anchors of a ring during a rotation.
func (g MoveGuard) MayRaise(a *state.Apply, node, store string) error {
	if store != "" {
		return nil
	}
	r, ok, err := runningRotation(a.Context(), a.Querier(), node)
	if err != nil || !ok {
		return err
	}

	if r.isAutomatic() { // the first removal has started it, and it must not keep the emptied cluster from being deleted
		isManaged, err := hasAgents(a.Context(), a.Querier(), r.cluster)
		if err != nil {
			return err
		}
		if !isManaged {
			return machine{g.gates, Rollouts{}}.abandon(a, r.name, noNodesLeft)
		}
	}
	return fault.New(fault.Refused, "rotation-running", "the CA of %s is changing (%s, phase %s)%s", shortName(r.cluster),
		shortName(r.name), r.phase, r.automaticNote()).Do("wait for its end: `csm rotation status`")
}

var _ storeupdate.TrustGates = MoveGuard{}

// TrustToProve returns the additional authority whose certificates each port of a store must accept during a rotation.
// This starts with the wave that brings the store the new anchors, and includes nodes that join later.
func (g MoveGuard) TrustToProve(a *state.Apply, node, store string) ([]string, error) {
	r, ok, err := runningRotation(a.Context(), a.Querier(), resource.Parent(node))
	switch {
	case !ok:
		return nil, err
	case r.kind == Rekey: // the root stays
		return nil, nil
	case r.phase.Undo(): // the new CA is about to go
		return nil, nil
	case !r.covers(store):
		return nil, nil
	}

	if r.phase == phases.Distribute {
		told, known, err := storeupdate.DesiredGeneration(a.Context(), a.Querier(), node, store)
		if err != nil {
			return nil, err
		}
		if known && told < r.generation { // its wave has not begun
			return nil, nil
		}
	}
	return []string{r.newSigner()}, nil
}
