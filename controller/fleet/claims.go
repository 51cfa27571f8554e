package fleet

import (
	"bytes"
	"context"
	"database/sql"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// States of a move. A lapsed one was never reported: it expired, or its agent restarted, was replaced or was revoked.
const (
	moveOpen   = "open"
	moveClosed = "closed"
	moveLapsed = "lapsed"
)

// After maxFailures within failureWindow, a store gets no more claims until an operator requests a renewal.
const (
	maxFailures   = 5
	failureWindow = 24 * time.Hour
)

// Claim requests permission to change a store. The reason of a fault names the gate that refused. After "wave-busy",
// WaveSignal fires when a retry may succeed.
func (f *Fleet) Claim(ctx context.Context, uid string, r *agentv1.ClaimMoveRequest) (claim string, expires time.Time, err error) {
	if r.GetRequestId() == "" {
		return "", time.Time{}, fault.New(fault.Invalid, "no-request-id", "a claim needs a request id")
	}
	id, err := f.id()
	if err != nil {
		return "", time.Time{}, err
	}
	ttl, err := f.claimTTL(ctx, r.Node)
	if err != nil {
		return "", time.Time{}, err
	}
	out, err := state.ReplyAs[*clusterv1.ClaimMoveReply](f.propose(ctx, r.Node, agentActor(uid, r.Incarnation), "",
		&clusterv1.ClaimMove{Claim: id, Uid: uid, Request: r, TtlMs: ttl.Milliseconds()}))
	if err != nil {
		return "", time.Time{}, err
	}
	return out.Claim, state.Time(out.ExpiresMs), nil
}

func (g gates) applyClaimMove(a *state.Apply, c *clusterv1.ClaimMove) (*clusterv1.ClaimMoveReply, error) {
	r := c.GetRequest()
	n, err := activeAgent(a, c.Uid, r.GetIncarnation())
	if err != nil {
		return nil, err
	}
	if n.name != r.GetNode() {
		return nil, fault.New(fault.Refused, "not-your-node", "this agent is that of %s, not of %.200q", resource.Short(n.name), r.GetNode())
	}
	if again, err := claimedBefore(a, n, r); again != nil || err != nil {
		return again, err
	}
	s, known, err := readStore(a, n.name, r.Store)
	if err != nil {
		return nil, err
	}
	if !known {
		return nil, fault.New(fault.NotFound, "no-store", "%s has no store %.63q", resource.Short(n.name), r.Store).Do("report the store first")
	}
	l, err := lifeOf(a.Context(), a.Querier(), n.cluster)
	if err != nil {
		return nil, err
	}
	for _, gate := range []func() error{
		func() error { return mayAct(a, n) },
		func() error { return trustFirst(n, s, l, r.Kind) },
		func() error { return requestFits(n, s, r) },
		func() error { return shrinks(a, n, r.Kind) },
		func() error { return budget(a, n, s) },
		func() error { return ownClaim(a, n) },
	} {
		if err := gate(); err != nil {
			return nil, err
		}
	}
	alone := !sideBySide(a, n, s, r)
	owned, err := g.mayMove(a, Moving{Cluster: n.cluster, Node: n.name, Incarnation: n.incarnation, Store: s.store, Kind: r.Kind, Generation: r.Generation, PlanHash: r.PlanHash})
	if err != nil {
		return nil, err
	}
	if alone && !owned {
		if err := waveFree(a.Context(), a.Querier(), n.name, n.cluster, a.Now.UnixMilli()); err != nil {
			return nil, err
		}
	}
	return grant(a, c, n, s, alone)
}

// claimedBefore returns the existing claim if the request is a retry, and nil if it is new.
func claimedBefore(a *state.Apply, n nodeRow, r *agentv1.ClaimMoveRequest) (*clusterv1.ClaimMoveReply, error) {
	var claim, st, store string
	var generation uint64
	var expires int64
	ok, err := state.Found(a.QueryRow(`SELECT claim, state, store, generation, expires_ms FROM moves WHERE node = ? AND request_id = ?`, n.name, r.RequestId).
		Scan(&claim, &st, &store, &generation, &expires))
	switch {
	case err != nil || !ok:
		return nil, err
	case store != r.Store || generation != r.Generation:
		return nil, fault.New(fault.Invalid, "request-id-reused", "the request id was used for another claim").Do("make a new request id for each claim")
	case st != moveOpen || expires <= a.Now.UnixMilli():
		return nil, fault.New(fault.Stale, "claim-closed", "the claim of this request has ended").Do("ask again with a new request id")
	}
	return &clusterv1.ClaimMoveReply{Claim: claim, ExpiresMs: expires}, nil
}

// mayAct runs the checks that apply to every request: the agent's mode, its HOLD file, cluster release and freezes.
func mayAct(a *state.Apply, n nodeRow) error {
	switch {
	case n.agent.mode != agentv1.Mode_MODE_MANAGE:
		return fault.New(fault.Refused, "mode", "the agent of %s is in mode %s", resource.Short(n.name), modeName(n.agent.mode)).Do("set mode: manage in its agent.yaml when it may act")
	case n.agent.hold != "":
		return fault.New(fault.Refused, "held", "%s holds: %s", resource.Short(n.name), n.agent.hold).Do("remove the HOLD file on the node")
	}
	if l, err := lifeOf(a.Context(), a.Querier(), n.cluster); err != nil {
		return err
	} else if l.released > 0 {
		return l.refusal(n.cluster)
	}
	z, err := frozen(a.Context(), a.Querier(), n.name, a.Now.UnixMilli())
	if err != nil || z == nil {
		return err
	}
	return z.refusal()
}

// requestFits checks a claim against the store's desired and reported state. It is pure.
func requestFits(n nodeRow, s storeRow, r *agentv1.ClaimMoveRequest) error {
	switch {
	case r.Generation < s.generation:
		return fault.New(fault.Stale, "generation-superseded", "generation %d of store %s was replaced by %d", r.Generation, s.store, s.generation).Do("wait for the target of the new generation")
	case r.Generation > s.generation:
		return fault.New(fault.Stale, "generation-unknown", "generation %d of store %s is not known, %d is the newest", r.Generation, s.store, s.generation).
			Do("if this system was restored from a backup, see `csm node get %s`", resource.Short(n.name))
	case !bytes.Equal(r.KeystoreSha256, s.keystore) || !bytes.Equal(r.TruststoreSha256, s.truststore):
		return fault.New(fault.Stale, "store-changed", "the files of store %s are not those that were last reported", s.store).Do("report the store, then claim again")
	case s.state == agentv1.InstallState_INSTALL_STATE_CONTESTED:
		return fault.New(fault.Refused, "store-contested", "another tool writes store %s of %s", s.store, resource.Short(n.name)).Do("stop that tool, then restart the agent")
	}
	if err := claimFits(n, s, r); err != nil {
		return err
	}
	switch r.Kind {
	case agentv1.MoveKind_MOVE_KIND_FIRST:
		if s.state == agentv1.InstallState_INSTALL_STATE_PROVEN {
			return fault.New(fault.Refused, "not-first", "store %s of %s is in use: a change of it is a renewal", s.store, resource.Short(n.name))
		}
	case agentv1.MoveKind_MOVE_KIND_RENEW, agentv1.MoveKind_MOVE_KIND_TRUST, agentv1.MoveKind_MOVE_KIND_SHRINK, agentv1.MoveKind_MOVE_KIND_TAKE_OVER,
		agentv1.MoveKind_MOVE_KIND_GIVE_BACK:
	default:
		return fault.New(fault.Invalid, "bad-kind", "a claim is for a first install, a renewal or a change of trust")
	}
	return nil
}

// budget stops a store that keeps failing at the same generation. Moves refused before any write do not count; the
// limit on issued certificates bounds those.
func budget(a *state.Apply, n nodeRow, s storeRow) error {
	failed, err := countFailures(a.Context(), a.Querier(), n.name, s.store, s.generation, a.Now)
	if err != nil || failed < maxFailures {
		return err
	}
	return fault.New(fault.Exhausted, "gave-up", "store %s of %s failed %d times in a day at generation %d", s.store, resource.Short(n.name), failed, s.generation).
		Do("see why with `csm node get %s`, put it right, then `csm node renew %s`", resource.Short(n.name), resource.Short(n.name))
}

func countFailures(ctx context.Context, q state.Querier, node, store string, generation uint64, now time.Time) (failed int, err error) {
	err = q.QueryRowContext(ctx, `SELECT count(*) FROM moves
		WHERE node = ? AND store = ? AND generation = ? AND state = ? AND outcome IN (?,?) AND closed_ms > ?`,
		node, store, generation, moveClosed, agentv1.MoveOutcome_MOVE_OUTCOME_ROLLED_BACK, agentv1.MoveOutcome_MOVE_OUTCOME_FAILED,
		now.Add(-failureWindow).UnixMilli()).Scan(&failed)
	return failed, err
}

// ownClaim lapses the node's open claim if it has expired or the agent has restarted. Otherwise it refuses a second
// claim.
func ownClaim(a *state.Apply, n nodeRow) error {
	var claim string
	var counter uint64
	var expires int64
	ok, err := state.Found(a.QueryRow(`SELECT claim, counter, expires_ms FROM moves WHERE node = ? AND state = ?`, n.name, moveOpen).Scan(&claim, &counter, &expires))
	if err != nil || !ok {
		return err
	}
	why := "the claim expired without a report"
	if expires > a.Now.UnixMilli() {
		if counter >= n.agent.counter {
			return fault.New(fault.Conflict, "claim-open", "%s has an open claim until %s", resource.Short(n.name), state.Time(expires).Format(time.RFC3339)).Do("report its outcome first")
		}
		why = "the agent started again without a report"
	}
	return lapse(a, claim, why)
}

func lapse(a *state.Apply, claim, why string) error {
	_, err := a.Exec(`UPDATE moves SET state = ?, closed_ms = ?, detail = ? WHERE claim = ?`, moveLapsed, a.Now.UnixMilli(), why, claim)
	return err
}

// longAbsence is the alteration that lets stopped nodes renew expired certificates in parallel, for example after a
// site was off for months. It changes no table.
const longAbsence = 557

// sideBySide reports whether an install may run in parallel, outside any wave. That is safe if no running ring depends
// on the store: Cassandra has not started yet, or it is stopped and peers would reject its expired certificate.
func sideBySide(a *state.Apply, n nodeRow, s storeRow, r *agentv1.ClaimMoveRequest) bool {
	if n.running {
		return false
	}
	if r.Kind == agentv1.MoveKind_MOVE_KIND_FIRST {
		return len(s.proven) == 0
	}
	return r.Kind == agentv1.MoveKind_MOVE_KIND_RENEW && a.InForce(longAbsence) && s.expired(a.Now)
}

// waveFree refuses while another node of the cluster is moving, or has moved and is not proved. A lapsed claim that was
// issued a certificate counts as not proved, because it is unknown what that node serves.
func waveFree(ctx context.Context, q state.Querier, node, cluster string, now int64) error {
	b, err := blocker(ctx, q, node, cluster, now)
	if err != nil || b == nil {
		return err
	}
	return b.refusal()
}

// WaveFree reports whether the node could claim without waiting for another node. If not, retry is when the blocking
// claim expires, or zero if only an event can unblock the node.
func (f *Fleet) WaveFree(ctx context.Context, node, cluster string) (free bool, retry time.Time, err error) {
	free, err = state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (bool, error) {
		b, err := blocker(ctx, q, node, cluster, f.clock.Now().UnixMilli())
		if b != nil {
			retry = b.until
		}
		return b == nil, err
	})
	return free, retry, err
}

// blocking describes the node that other nodes wait for.
type blocking struct {
	node     string
	since    time.Time
	until    time.Time
	unproved string
}

func (b *blocking) refusal() error {
	if b.unproved != "" {
		return fault.New(fault.Refused, "wave-busy", "%s has moved and is not proved: store %s", resource.Short(b.node), b.unproved).
			Do("a node moves only when the one before it is proved: see `csm node get %s`; if that host is gone for good, revoke its agent", resource.Short(b.node))
	}
	return fault.New(fault.Refused, "wave-busy", "%s is on the move since %s, at most until %s", resource.Short(b.node), b.since.Format(time.RFC3339), b.until.Format(time.RFC3339)).
		Do("wait: the controller says when it is worth asking again")
}

// blockers caches the first blocking node of each cluster during one read, because finding none scans the whole ring.
type blockers map[string]*blocking

// of returns the same result as blocker, using the cache.
func (known blockers) of(ctx context.Context, q state.Querier, node, cluster string, now int64) (b *blocking, err error) {
	b, ok := known[cluster]
	if !ok {
		if b, err = blocker(ctx, q, "", cluster, now); err != nil {
			return nil, err
		}
		known[cluster] = b
	}
	if b != nil && b.node == node {
		return blocker(ctx, q, node, cluster, now)
	}
	return b, nil
}

func blocker(ctx context.Context, q state.Querier, node, cluster string, now int64) (*blocking, error) {
	var b blocking
	var since, until int64
	ok, err := state.Found(q.QueryRowContext(ctx, `SELECT node, opened_ms, expires_ms FROM moves WHERE cluster = ? AND state = 'open' AND alone = 1 AND node <> ? AND expires_ms > ?
		ORDER BY opened LIMIT 1`, cluster, node, now).Scan(&b.node, &since, &until))
	if err != nil {
		return nil, err
	}
	if ok {
		b.since, b.until = state.Time(since), state.Time(until)
		return &b, nil
	}
	ok, err = state.Found(q.QueryRowContext(ctx, `SELECT n.name, s.store FROM stores s CROSS JOIN nodes n ON n.name = s.node JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation
		WHERE s.name BETWEEN ? AND ? AND n.name <> ? AND s.unproved = 1 AND g.state <> ? ORDER BY n.name, s.store LIMIT 1`, cluster+"/", cluster+"0", node, Revoked).Scan(&b.node, &b.unproved))
	if err != nil || !ok {
		return nil, err
	}
	return &b, nil
}

func grant(a *state.Apply, c *clusterv1.ClaimMove, n nodeRow, s storeRow, alone bool) (*clusterv1.ClaimMoveReply, error) {
	now := a.Now.UnixMilli()
	expires := now + c.TtlMs
	r := c.Request
	if _, err := a.Exec(`INSERT INTO moves (claim, node, cluster, uid, incarnation, counter, store, kind, generation, request_id, state, alone, unproved_before,
		opened, opened_ms, expires_ms, closed_ms, issued_renew_at_ms, outcome, before_sha256, detail, took_ms, plan_hash)
		VALUES (?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,0,0,0,?,'',0,?)`,
		c.Claim, n.name, n.cluster, n.uid, n.incarnation, n.agent.counter, s.store, int(r.Kind), r.Generation, r.RequestId, moveOpen, state.Flag(alone), state.Flag(s.unproved),
		a.Index, now, expires, s.leaf, nullable(r.PlanHash)); err != nil {
		return nil, err
	}
	if r.Kind == agentv1.MoveKind_MOVE_KIND_TAKE_OVER {
		if err := rememberLeaf(a, s); err != nil {
			return nil, err
		}
	}
	// A move that needs no new certificate can take effect as soon as it is claimed.
	if trustAlone(r.Kind) || r.Kind == agentv1.MoveKind_MOVE_KIND_GIVE_BACK {
		if _, err := a.Exec(`UPDATE stores SET unproved = 1 WHERE name = ?`, s.name); err != nil {
			return nil, err
		}
	}
	a.Touch(state.Updated, n.name)
	return &clusterv1.ClaimMoveReply{Claim: c.Claim, ExpiresMs: expires}, nil
}

// OpenClaim is a claim under which a certificate may be issued.
type OpenClaim struct {
	Claim       string
	Node        string
	UID         string
	Incarnation uint64
	Store       string
	Kind        agentv1.MoveKind
	Expires     time.Time
	Names       Names
	Cluster     string
	Authority   string
	Region      string
	TrustDomain string
	// Due is when the installed leaf expires. It is zero unless the move renews one of our leaves.
	Due time.Time
}

// OpenClaim reads an open claim from this controller's state. It returns NotFound if the claim has ended or is not
// applied here yet.
func (f *Fleet) OpenClaim(ctx context.Context, claim string) (OpenClaim, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (OpenClaim, error) {
		o := OpenClaim{Claim: claim}
		var names string
		var expires, due int64
		err := q.QueryRowContext(ctx, `SELECT m.node, m.uid, m.incarnation, m.store, m.kind, m.expires_ms, n.names, c.name, `+authorityOf+`, c.region, c.trust_domain, coalesce(s.not_after_ms, 0)
			FROM moves m JOIN nodes n ON n.name = m.node JOIN clusters c ON c.name = m.cluster LEFT JOIN stores s ON s.node = m.node AND s.store = m.store WHERE m.claim = ? AND m.state = 'open'`, claim).
			Scan(&o.Node, &o.UID, &o.Incarnation, &o.Store, &o.Kind, &expires, &names, &o.Cluster, &o.Authority, &o.Region, &o.TrustDomain, &due)
		if err == sql.ErrNoRows {
			return o, noClaim()
		}
		if err != nil {
			return o, err
		}
		o.Expires = state.Time(expires)
		if o.Kind == agentv1.MoveKind_MOVE_KIND_RENEW && due > 0 {
			o.Due = state.Time(due)
		}
		o.Names, err = NamesFromColumn(names)
		return o, err
	})
}

func noClaim() error {
	return fault.New(fault.NotFound, "no-claim", "there is no such open claim").Do("claim the move first")
}
