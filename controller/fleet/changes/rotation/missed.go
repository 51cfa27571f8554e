package rotation

import (
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// earlierRotations selects the rotation_asides of a ring's earlier rotations. Its arguments are cluster, name and start time.
const earlierRotations = `rotation IN (SELECT name FROM rotations WHERE cluster = ? AND name <> ? AND ended_ms BETWEEN 1 AND ?)`

// missedEarlier returns the members that were still set aside when an earlier rotation ended.
func (r row) missedEarlier(ctx context.Context, q state.Querier) ([]Aside, error) {
	return asidesWhere(ctx, q, earlierRotations, r.cluster, r.name, r.created.UnixMilli())
}

// effectiveAsides returns the members that a rotation does not wait for. A running rotation uses only its own list, so an
// operator must set a member aside again. An ended rotation adds the members that missed earlier ones, to update them
// too.
func (r row) effectiveAsides(ctx context.Context, q state.Querier) ([]Aside, error) {
	own, err := asidesOf(ctx, q, r.name)
	if err != nil || !r.phase.Ended() {
		return own, err
	}
	missed, err := r.missedEarlier(ctx, q)
	return append(missed, own...), err
}

// owedMove returns the next move of a store that missed an earlier rotation: first the current anchors, then a leaf.
func (s *viewLoader) owedMove(missed []Aside, p storeupdate.Proven) (agentv1.MoveKind, error) {
	const none = agentv1.MoveKind_MOVE_KIND_UNSPECIFIED
	if p.Authority == "" || !slices.ContainsFunc(missed, func(x Aside) bool { return x.Node == p.Node }) {
		return none, nil
	}
	if p.Authority == s.r.before {
		return s.owedPeerMove(p)
	}
	if renewed, err := trust.RenewedAfter(s.ctx, s.q, p.Node, p.Store, s.r.created); err != nil || renewed {
		return none, err
	}
	trust, err := trust.TrustOf(s.ctx, s.q, s.r.cluster)
	if err != nil {
		return none, err
	}
	if slices.ContainsFunc(trust.Anchors, func(sum []byte) bool { return !p.Holds(sum) }) {
		return agentv1.MoveKind_MOVE_KIND_TRUST, nil
	}
	return agentv1.MoveKind_MOVE_KIND_RENEW, nil
}

// catchesUp reports whether a store must finish an earlier rotation. It does so outside the waves, which would
// overwrite its request.
func (s Store) catchesUp() bool { return s.Owed != agentv1.MoveKind_MOVE_KIND_UNSPECIFIED }

// signingAuthority returns the authority of new leaves in this phase.
func (r row) signingAuthority() string {
	if r.phase == phases.Distribute || r.phase.Undo() {
		return r.before
	}
	return r.after
}
