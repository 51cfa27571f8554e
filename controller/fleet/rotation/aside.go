package rotation

import (
	"context"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/fleet/move"
	"github.com/cassandra-security-manager/csm/controller/fleet/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Aside is a member that is down and that an operator has excluded from the gates.
type Aside struct {
	HostID      string    `json:"hostId"`
	Node        string    `json:"node,omitempty"`
	Incarnation uint64    `json:"incarnation,omitempty"`
	Reason      string    `json:"reason"`
	Actor       string    `json:"actor"`
	Time        time.Time `json:"time"`
}

func asidesOf(ctx context.Context, q state.Querier, rotation string) ([]Aside, error) {
	return asidesWhere(ctx, q, `rotation = ?`, rotation)
}

func asidesWhere(ctx context.Context, q state.Querier, where string, args ...any) ([]Aside, error) {
	rows, err := q.QueryContext(ctx,
		`SELECT host_id, node, incarnation, reason, actor, time_ms FROM rotation_asides WHERE `+where+
			` ORDER BY host_id, rotation`, args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var out []Aside
	for rows.Next() {
		var x Aside
		var ms int64
		if err := rows.Scan(&x.HostID, &x.Node, &x.Incarnation, &x.Reason, &x.Actor, &ms); err != nil {
			return nil, err
		}
		x.Time = state.Time(ms)
		out = append(out, x)
	}
	return out, rows.Err()
}

func exceptionsOf(ctx context.Context, q state.Querier, rotation string) (map[string]bool, error) {
	rows, err := q.QueryContext(ctx, `SELECT client FROM rotation_exceptions WHERE rotation = ? ORDER BY client`, rotation)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	out := map[string]bool{}
	for rows.Next() {
		var c string
		if err := rows.Scan(&c); err != nil {
			return nil, err
		}
		out[c] = true
	}
	return out, rows.Err()
}

// applySetAside excludes a member from the gates. It must be down, because a live member without the new anchors would
// be cut off. An automatic rotation may do that to a member whose agent is revoked.
func (m machine) applySetAside(a *state.Apply, c *clusterv1.SetAsideMember) (*clusterv1.Empty, error) {
	r, err := getRow(a.Context(), a.Querier(), c.Name)
	switch {
	case err != nil:
		return nil, err
	case r.phase.Ended():
		return nil, errEnded(r)
	case c.Reason == "":
		return nil, fault.NoReason()
	}
	members, _, err := newViewLoader(a.Context(), a.Querier(), a.Now, r).loadMembers()
	if err != nil {
		return nil, err
	}
	for _, x := range members {
		switch {
		case x.HostID != c.Member && (x.Node == "" || x.Node != c.Member):
			continue
		case x.Incarnation != c.Incarnation:
			return nil, fault.New(fault.Stale, "other-incarnation", "%.200q is at incarnation %d, not %d", c.Member,
				x.Incarnation, c.Incarnation).Do("look again: `csm rotation explain`")
		case x.Up && !x.isRevoked:
			return nil, fault.New(fault.Refused, "member-up",
				"%.200q is up: a member that serves cannot be left out, it would lose its peers", c.Member).
				Do("let it take the new trust: `csm why NODE`; or stop its Cassandra first")
		}
		if _, err := a.Exec(`INSERT INTO rotation_asides (rotation, host_id, node, incarnation, reason, actor, time_ms) VALUES (?,?,?,?,?,?,?)
			ON CONFLICT (rotation, host_id) DO UPDATE SET incarnation = excluded.incarnation, node = excluded.node, reason = excluded.reason, actor = excluded.actor, time_ms = excluded.time_ms`,
			r.name, x.HostID, x.Node, x.Incarnation, c.Reason, a.Envelope.GetActor(), a.Now.UnixMilli()); err != nil {
			return nil, err
		}
		if err := addEvent(a, r, "set aside "+c.Member+": "+c.Reason); err != nil {
			return nil, err
		}
		if x.Node != "" { // an open request would keep the other members waiting
			if err := fleet.WithdrawLinkRequest(a, x.Node); err != nil {
				return nil, err
			}
		}
		v, err := newViewLoader(a.Context(), a.Querier(), a.Now, r).fullView(m.waves)
		if err != nil {
			return nil, err
		}
		if err := m.excuseFromWaves(a, r, v); err != nil {
			return nil, err
		}
		return &clusterv1.Empty{}, m.raiseLateMembers(a, r, v)
	}
	return nil, fault.New(fault.NotFound, "no-member", "the ring has no member %.200q", c.Member).Do("see `csm rotation explain`")
}

// hasReturned reports whether a member that was set aside is up again.
func (m Member) hasReturned() bool { return m.Aside != "" && m.Up }

// excludedMembers returns the host IDs and full node names of the members that are set aside and down.
func excludedMembers(v View) (out []string) {
	for _, m := range v.Members {
		if !m.isExcluded() {
			continue
		}
		if out = append(out, m.HostID); m.Node != "" && m.Node != m.HostID {
			out = append(out, m.Node)
		}
	}
	return out
}

// excuseFromWaves tells the running waves which members to skip.
func (m machine) excuseFromWaves(a *state.Apply, r row, v View) error {
	if !r.hasWaves() {
		return nil
	}
	return m.waves.Excuse(a, r.rollout, excludedMembers(v))
}

// includeReturned deletes the Aside of each member that is up again. If it goes down later, the rotation waits for it.
func (m machine) includeReturned(a *state.Apply, r row, v *View) error {
	came := false
	for i := range v.Members {
		x := &v.Members[i]
		if !x.hasReturned() {
			continue
		}
		if _, err := a.Exec(`DELETE FROM rotation_asides WHERE rotation = ? AND host_id = ?`, r.name, x.HostID); err != nil {
			return err
		}
		x.Aside, came = "", true
		if err := addEvent(a, r, x.Name+", which was set aside, is up: it counts again"); err != nil {
			return err
		}
	}
	if !came {
		return nil
	}
	return m.excuseFromWaves(a, r, *v)
}

// raiseLateMembers raises the stores of members outside the waves, so that their agents catch up when they return.
func (m machine) raiseLateMembers(a *state.Apply, r row, v View) error {
	requests, err := r.pendingRequests(a.Context(), a.Querier(), m.waves, v)
	for _, w := range requests {
		if err == nil {
			_, err = move.RaiseStore(a, w)
		}
	}
	return err
}

// pendingRequests returns the moves that members outside the waves need and have not been asked for yet.
func (r row) pendingRequests(ctx context.Context, q state.Querier, waves Waves, v View) (out []move.Request, err error) {
	for _, m := range v.Members {
		for _, s := range m.Stores {
			w := r.moveRequest(m, s)
			if w.Move == agentv1.MoveKind_MOVE_KIND_UNSPECIFIED || w.Move == s.Move && (w.Authority == "" || w.Authority == s.Signer) {
				continue
			}
			held, err := waves.Holds(ctx, q, r.cluster, m.Node, s.Name)
			if err != nil {
				return nil, err
			}
			if !held {
				w.Node, w.Store, w.Reason = m.Node, s.Name, fmt.Sprintf("%s: %s, alone", shortName(r.name), r.phase)
				out = append(out, w)
			}
		}
	}
	return out, nil
}

// moveRequest returns the next move that a store needs to catch up. Agents require the order trust, leaf, withdrawal.
// Two kinds of members catch up: those that were set aside, even after the rotation has ended, and those that started
// with outdated files during the rotation.
func (r row) moveRequest(m Member, s Store) move.Request {
	trust, shrink := move.Request{Move: agentv1.MoveKind_MOVE_KIND_TRUST}, move.Request{Move: agentv1.MoveKind_MOVE_KIND_SHRINK}
	leaf := func(authority string) move.Request {
		return move.Request{Move: agentv1.MoveKind_MOVE_KIND_RENEW, Authority: authority, TakeOver: r.kind == Takeover}
	}
	old := func(side phases.Side) bool { return s.Behind && s.Leaf != side && s.Files != side }
	alone := m.isExcluded() || m.Aside != "" && r.phase.Ended()
	leaves := r.phase == phases.Reissue || r.phase == phases.Reissued ||
		(r.phase == phases.Retire || r.phase == phases.Done) && r.kind != Takeover
	switch {
	case m.Node == "" || !m.Active:
	case s.Owed == trust.Move:
		return trust
	case s.catchesUp():
		return leaf(r.signingAuthority())
	case leaves && s.Lacks && (m.Up && !r.phase.Ended() || alone):
		return trust
	case leaves && (r.phase == phases.Reissued || r.phase == phases.Retire) && m.Up && s.Leaf == phases.Before:
		return leaf(r.after)
	case (r.phase == phases.Retire || r.phase == phases.Withdrawing) && m.Up && s.Stale && !s.Behind: // late, but it has its leaf
		return shrink
	case !alone:
	case leaves && old(phases.After):
		return leaf(r.after)
	case r.phase.Undo() && r.kind == Takeover && s.Kept && !s.Stays && s.Gone == "" && s.Leaf != phases.Before:
		return move.Request{Move: agentv1.MoveKind_MOVE_KIND_GIVE_BACK}
	case r.phase.Undo() && r.kind != Takeover && old(phases.Before):
		return leaf(r.before)
	case (r.phase == phases.Retire || r.phase == phases.Withdrawing) && s.Behind || s.Stale:
		return shrink
	}
	return move.Request{}
}

// endedWithAsides returns the newest rotation of each ring that has no running rotation but still has a member set aside.
func endedWithAsides(ctx context.Context, q state.Querier) ([]row, error) {
	return queryRows(ctx, q,
		`r WHERE ended_ms > 0 AND cluster IN (SELECT x.cluster FROM rotation_asides a JOIN rotations x ON x.name = a.rotation)
		AND NOT EXISTS (SELECT 1 FROM rotations n WHERE n.cluster = r.cluster AND (n.ended_ms = 0 OR n.ended_ms > r.ended_ms)) ORDER BY name`)
}

// asideAgentConnected reports whether any member that was set aside has a connected agent. Only then can one catch up.
func (r row) asideAgentConnected(ctx context.Context, q state.Querier) (bool, error) {
	asides, err := r.effectiveAsides(ctx, q)
	for _, x := range asides {
		here, err := move.Connected(ctx, q, x.Node, x.Incarnation)
		if err != nil || here {
			return here, err
		}
	}
	return false, err
}

// caughtUp returns the members that missed the end of a rotation and have caught up since.
func (r row) caughtUp(v View) (out []Member) {
	const none = agentv1.MoveKind_MOVE_KIND_UNSPECIFIED
	if !r.phase.Ended() {
		return nil
	}
	for _, m := range v.Members {
		here := m.hasReturned()
		for _, s := range m.Stores {
			here = here && !s.Moving && s.Move == none && s.Leaf != phases.Unknown && r.moveRequest(m, s).Move == none
		}
		if here {
			out = append(out, m)
		}
	}
	return out
}

// catchUpAfterEnd brings members up to date that return after the rotation has ended.
func (m machine) catchUpAfterEnd(a *state.Apply, r row, v View) error {
	if err := m.raiseLateMembers(a, r, v); err != nil {
		return err
	}
	for _, x := range r.caughtUp(v) {
		if _, err := a.Exec(`DELETE FROM rotation_asides WHERE rotation = ? AND host_id = ?`, r.name, x.HostID); err != nil {
			return err
		}
		if err := r.forgetMissed(a, x.HostID); err != nil {
			return err
		}
		if err := addEvent(a, r, x.Name+", which was set aside, is back and proved"); err != nil {
			return err
		}
	}
	return nil
}

func errEnded(r row) error {
	return fault.New(fault.Conflict, "rotation-ended", "the rotation %s has ended: %s", shortName(r.name), r.phase).
		Do("see `csm rotation list`")
}
