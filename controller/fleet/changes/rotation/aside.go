package rotation

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	resultsv1 "github.com/cassandra-security-manager/csm/protocol/results/v1"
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
	return state.Collect(ctx, q, func(row state.Scanner) (x Aside, err error) {
		var ms int64
		err = row.Scan(&x.HostID, &x.Node, &x.Incarnation, &x.Reason, &x.Actor, &ms)
		x.Time = state.Time(ms)
		return x, err
	}, `SELECT host_id, node, incarnation, reason, actor, time_ms FROM rotation_asides WHERE `+where+` ORDER BY host_id, rotation`, args...)
}

func exceptionsOf(ctx context.Context, q state.Querier, rotation string) (map[string]bool, error) {
	names, err := state.Collect(ctx, q, state.Text, `SELECT client FROM rotation_exceptions WHERE rotation = ? ORDER BY client`, rotation)
	out := map[string]bool{}
	for _, name := range names {
		out[name] = true
	}
	return out, err
}

// decideSetAside excludes a member from the gates. It must be down, because a live member without the new anchors would
// be cut off. An automatic rotation may do that to a member whose agent is revoked.
func (m machine) decideSetAside(in *state.Deciding, c *clusterv1.SetAsideMember) (*result, error) {
	d, err := m.deciderOfRunning(in, c.Name)
	switch {
	case err != nil:
		return nil, err
	case c.Reason == "":
		return nil, fault.NoReason()
	}
	s := d.loader()
	members, _, err := s.loadMembers()
	if err != nil {
		return nil, err
	}

	at := slices.IndexFunc(members, func(x Member) bool { return x.HostID == c.Member || x.Node != "" && x.Node == c.Member })
	if at < 0 {
		return nil, fault.New(fault.NotFound, "no-member", "the ring has no member %.200q", c.Member).Do("see `csm rotation explain`")
	}
	x := members[at]
	switch {
	case x.Incarnation != c.Incarnation:
		return nil, fault.New(fault.Stale, "other-incarnation", "%.200q is at incarnation %d, not %d", c.Member,
			x.Incarnation, c.Incarnation).Do("look again: `csm rotation explain`")
	case x.Up && !x.isRevoked:
		return nil, fault.New(fault.Refused, "member-up", "a running node cannot be set aside, because it would lose the connections to its peers").
			Do("see what delays it with `csm why NODE`, or stop its Cassandra first")
	}

	d.add(&effect{Kind: &resultsv1.RotationEffect_Aside_{
		Aside: &resultsv1.RotationEffect_Aside{HostId: x.HostID, Node: x.Node, Incarnation: x.Incarnation, Reason: c.Reason}}})
	d.addEvent("set aside %s: %s", c.Member, c.Reason)
	if x.Node != "" { // an open request would keep the other members waiting
		d.add(&effect{Kind: &resultsv1.RotationEffect_LinkWithdrawal{LinkWithdrawal: x.Node}})
	}

	s.unstoredAsides = []Aside{{HostID: x.HostID, Incarnation: x.Incarnation, Reason: c.Reason}}
	v, err := s.ringView(m.waves)
	if err != nil {
		return nil, err
	}
	d.excuseFromWaves(v)
	_, err = d.raiseLateMembers(v)
	return d.result, err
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
func (d *decider) excuseFromWaves(v View) {
	if d.r.hasWaves() {
		d.add(&effect{Kind: &resultsv1.RotationEffect_WavesExcused{WavesExcused: &resultsv1.RotationEffect_Names{Values: excludedMembers(v)}}})
	}
}

// includeReturned deletes the Aside of each member that is up again. If it goes down later, the rotation waits for it.
func (d *decider) includeReturned(v *View) {
	came := false
	for i := range v.Members {
		if x := &v.Members[i]; x.hasReturned() {
			x.Aside, came = "", true
			d.add(&effect{Kind: &resultsv1.RotationEffect_IncludedHost{IncludedHost: x.HostID}})
			d.addEvent("%s, which was set aside, is up: it counts again", x.Name)
		}
	}
	if came {
		d.excuseFromWaves(*v)
	}
}

// raiseLateMembers raises the stores of members outside the waves, so that their agents catch up when they return.
func (d *decider) raiseLateMembers(v View) (raised []storeupdate.Request, err error) {
	late := d.r.lateRequests(v)
	if d.in.InForce(state.Release13) { // until then, raiseStores does this
		late, err = withoutHeld(d.in.Context(), d.in.Querier(), d.waves, d.r.cluster, late)
	}

	d.add(&effect{Kind: &resultsv1.RotationEffect_Requests_{Requests: late}})
	for _, x := range late.GetRequests() {
		raised = append(raised, toMoveRequest(x))
	}
	return raised, err
}

// lateRequests returns the moves that members need to catch up, and have not been asked for yet.
func (r row) lateRequests(v View) *requests {
	out := &requests{}
	for _, m := range v.Members {
		for _, s := range m.Stores {
			w := r.moveRequest(m, s)
			if w.Move == agentv1.MoveKind_MOVE_KIND_UNSPECIFIED || w.Move == s.Move && (w.Authority == "" || w.Authority == s.Signer) {
				continue
			}
			out.Requests = append(out.Requests, &resultsv1.RotationEffect_Request{Node: m.Node, Store: s.Name, Move: w.Move,
				Authority: w.Authority, TakeOver: w.TakeOver, Reason: fmt.Sprintf("%s: %s, alone", shortName(r.name), r.phase)})
		}
	}
	return out
}

// withoutHeld leaves out the stores of the waves, whose requests must not be overridden.
func withoutHeld(ctx context.Context, q state.Querier, waves Waves, cluster string, all *requests) (*requests, error) {
	out := &requests{}
	for _, x := range all.Requests {
		held, err := waves.Holds(ctx, q, cluster, x.Node, x.Store)
		if err != nil {
			return nil, err
		}
		if !held {
			out.Requests = append(out.Requests, x)
		}
	}
	return out, nil
}

// moveRequest returns the next move that a store needs to catch up. Agents require the order trust, leaf, withdrawal.
// Two kinds of members catch up: those that were set aside, even after the rotation has ended, and those that started
// with outdated files during the rotation.
func (r row) moveRequest(m Member, s Store) storeupdate.Request {
	trust, shrink := storeupdate.Request{Move: agentv1.MoveKind_MOVE_KIND_TRUST}, storeupdate.Request{Move: agentv1.MoveKind_MOVE_KIND_SHRINK}
	leaf := func(authority string) storeupdate.Request {
		return storeupdate.Request{Move: agentv1.MoveKind_MOVE_KIND_RENEW, Authority: authority, TakeOver: r.kind == Takeover}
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
	case r.phase.Undo() && r.kind == Takeover && s.Kept && !s.Stays && s.Gone == nil && s.Leaf != phases.Before:
		return storeupdate.Request{Move: agentv1.MoveKind_MOVE_KIND_GIVE_BACK}
	case r.phase.Undo() && r.kind != Takeover && old(phases.Before):
		return leaf(r.before)
	case (r.phase == phases.Retire || r.phase == phases.Withdrawing) && s.Behind || s.Stale:
		return shrink
	}
	return storeupdate.Request{}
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
		here, err := storeupdate.Connected(ctx, q, x.Node, x.Incarnation)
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

// includeCaughtUp forgets the members that have returned after the rotation has ended, and are up to date.
func (d *decider) includeCaughtUp(v View) {
	for _, x := range d.r.caughtUp(v) {
		d.add(&effect{Kind: &resultsv1.RotationEffect_IncludedHost{IncludedHost: x.HostID}})
		d.add(&effect{Kind: &resultsv1.RotationEffect_CaughtUpHost{CaughtUpHost: x.HostID}})
		d.addEvent("%s, which was set aside, is back and proved", x.Name)
	}
}
