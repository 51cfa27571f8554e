package rotation

import (
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/fleet/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// catchingUp is the alteration since which a rotation takes care of members that missed an earlier one, and a rekey waits for its waves
// of trust. It changes no table.
const catchingUp = 572

// earlier selects the rows of rotation_asides that belong to the rotations of a ring before one: cluster, name, time of its start.
const earlier = `rotation IN (SELECT name FROM rotations WHERE cluster = ? AND name <> ? AND ended_ms BETWEEN 1 AND ?)`

// missed are the members that an earlier rotation ended without.
func (r row) missed(ctx context.Context, q state.Querier) ([]Aside, error) {
	if on, err := state.InForce(ctx, q, catchingUp); err != nil || !on {
		return nil, err
	}
	return asidesWhere(ctx, q, earlier, r.cluster, r.name, r.created.UnixMilli())
}

// asides are the members that a rotation does not wait for. While it runs, a person must name each one anew. After its end it also
// finishes what earlier rotations left open.
func (r row) asides(ctx context.Context, q state.Querier) ([]Aside, error) {
	own, err := asidesOf(ctx, q, r.name)
	if err != nil || !r.phase.Ended() {
		return own, err
	}
	missed, err := r.missed(ctx, q)
	return append(missed, own...), err
}

// forgetMissed takes a member that has caught up out of the earlier rotations.
func (r row) forgetMissed(a *state.Apply, hostID string) error {
	if !a.InForce(catchingUp) {
		return nil
	}
	_, err := a.Exec(`DELETE FROM rotation_asides WHERE host_id = ? AND `+earlier, hostID, r.cluster, r.name, r.created.UnixMilli())
	return err
}

// owed is the next move of a store that still holds the leaf which an earlier rotation was to replace: the anchors of now, then a leaf.
func (s *sight) owed(missed []Aside, p fleet.Proven) (agentv1.MoveKind, error) {
	const none = agentv1.MoveKind_MOVE_KIND_UNSPECIFIED
	if p.Authority == "" || p.Authority == s.r.before || !slices.ContainsFunc(missed, func(x Aside) bool { return x.Node == p.Node }) {
		return none, nil
	}
	if renewed, err := fleet.Renewed(s.ctx, s.q, p.Node, p.Store, s.r.created); err != nil || renewed {
		return none, err
	}
	trust, err := fleet.TrustOf(s.ctx, s.q, s.r.cluster)
	if err != nil {
		return none, err
	}
	if slices.ContainsFunc(trust.Anchors, func(sum []byte) bool { return !p.Holds(sum) }) {
		return agentv1.MoveKind_MOVE_KIND_TRUST, nil
	}
	return agentv1.MoveKind_MOVE_KIND_RENEW, nil
}

// catchesUp says whether a store has to finish an earlier rotation. It does so alone: a wave would replace what it was told.
func (s Store) catchesUp() bool { return s.Owed != agentv1.MoveKind_MOVE_KIND_UNSPECIFIED }

// signs is the authority of new leaves in this phase.
func (r row) signs() string {
	if r.phase == phases.Distribute || r.phase.Undo() {
		return r.before
	}
	return r.after
}
