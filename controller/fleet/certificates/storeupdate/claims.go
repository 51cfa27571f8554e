package storeupdate

import (
	"bytes"
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ApplyClaimMove grants a claim if the node may act, the request fits its target, and it is the node's turn.
func (g AllGates) ApplyClaimMove(a *state.Apply, c *clusterv1.ClaimMove) (*clusterv1.ClaimMoveReply, error) {
	r := c.GetRequest()
	n, err := fleetdb.ActiveAgent(a, c.Uid, r.GetIncarnation())
	if err != nil {
		return nil, err
	}
	if n.Name != r.GetNode() {
		return nil, fault.New(fault.Refused, "not-your-node", "this agent is that of %s, not of %.200q",
			resource.Short(n.Name), r.GetNode())
	}
	if again, err := existingClaim(a, n, r); again != nil || err != nil {
		return again, err
	}
	s, known, err := fleetdb.ReadStore(a, n.Name, r.Store)
	if err != nil {
		return nil, err
	}
	if !known {
		return nil, fault.New(fault.NotFound, "no-store", "%s has no store %.63q", resource.Short(n.Name), r.Store).
			Do("report the store first")
	}
	l, err := trust.LifecycleOf(a.Context(), a.Querier(), n.Cluster)
	if err != nil {
		return nil, err
	}
	for _, gate := range []func() error{
		func() error { return mayAct(a, n) },
		func() error { return trust.CheckTrustFirst(n, s, l, r.Kind) },
		func() error { return checkAgainstStore(n, s, r) },
		func() error { return trust.CheckShrink(a, n, r.Kind) },
		func() error { return checkFailureBudget(a, n, s) },
		func() error { return checkNoOpenClaim(a, n) },
	} {
		if err := gate(); err != nil {
			return nil, err
		}
	}
	alone := !mayRunInParallel(a, n, s, r)
	owned, err := g.mayMove(a,
		Moving{Cluster: n.Cluster, Node: n.Name, Incarnation: n.Incarnation, Store: s.Store, Kind: r.Kind,
			Generation: r.Generation, PlanHash: r.PlanHash})
	if err != nil {
		return nil, err
	}
	if alone && !owned {
		if err := checkNoBlocker(a.Context(), a.Querier(), n.Name, n.Cluster, a.Now.UnixMilli()); err != nil {
			return nil, err
		}
	}
	return grantClaim(a, c, n, s, alone)
}

// existingClaim returns the existing claim if the request is a retry, and nil if it is new.
func existingClaim(a *state.Apply, n fleetdb.Node, r *agentv1.ClaimMoveRequest) (*clusterv1.ClaimMoveReply, error) {
	var claim, st, store string
	var generation uint64
	var expires int64
	ok, err := state.Found(a.QueryRow(`SELECT claim, state, store, generation, expires_ms FROM moves WHERE node = ? AND request_id = ?`,
		n.Name, r.RequestId).
		Scan(&claim, &st, &store, &generation, &expires))
	switch {
	case err != nil || !ok:
		return nil, err
	case store != r.Store || generation != r.Generation:
		return nil, fault.New(fault.Invalid, "request-id-reused", "the request id was used for another claim").
			Do("make a new request id for each claim")
	case st != fleetdb.MoveOpen || expires <= a.Now.UnixMilli():
		return nil, fault.New(fault.Stale, "claim-closed", "the claim of this request has ended").Do("ask again with a new request id")
	}
	return &clusterv1.ClaimMoveReply{Claim: claim, ExpiresMs: expires}, nil
}

// mayAct runs the checks that apply to every request: the agent's mode, its HOLD file, cluster release and freezes.
func mayAct(a *state.Apply, n fleetdb.Node) error {
	switch {
	case n.Agent.Mode != agentv1.Mode_MODE_MANAGE:
		return fault.New(fault.Refused, "mode", "the agent of %s is in mode %s", resource.Short(n.Name), fleetdb.ModeName(n.Agent.Mode)).
			Do("set mode: manage in its agent.yaml when it may act")
	case n.Agent.Hold != "":
		return fault.New(fault.Refused, "held", "%s holds: %s", resource.Short(n.Name), n.Agent.Hold).Do("remove the HOLD file on the node")
	}
	if l, err := trust.LifecycleOf(a.Context(), a.Querier(), n.Cluster); err != nil {
		return err
	} else if l.Released > 0 {
		return l.Refusal(n.Cluster)
	}
	z, err := freeze.Lookup(a.Context(), a.Querier(), n.Name, a.Now.UnixMilli())
	if err != nil || z == nil {
		return err
	}
	return z.Refusal()
}

// checkAgainstStore checks a claim against the store's desired and reported state. It is pure.
func checkAgainstStore(n fleetdb.Node, s fleetdb.Store, r *agentv1.ClaimMoveRequest) error {
	switch {
	case r.Generation < s.Generation:
		return fault.New(fault.Stale, "generation-superseded", "generation %d of store %s was replaced by %d", r.Generation,
			s.Store, s.Generation).Do("wait for the target of the new generation")
	case r.Generation > s.Generation:
		return fault.New(fault.Stale, "generation-unknown", "generation %d of store %s is not known, %d is the newest",
			r.Generation, s.Store, s.Generation).
			Do("if this system was restored from a backup, see `csm node get %s`", resource.Short(n.Name))
	case !bytes.Equal(r.KeystoreSha256, s.Keystore) || !bytes.Equal(r.TruststoreSha256, s.Truststore):
		return fault.New(fault.Stale, "store-changed", "the files of store %s are not those that were last reported", s.Store).
			Do("report the store, then claim again")
	case s.State == agentv1.InstallState_INSTALL_STATE_CONTESTED:
		return fault.New(fault.Refused, "store-contested", "another tool writes store %s of %s", s.Store, resource.Short(n.Name)).
			Do("stop that tool, then restart the agent")
	}
	if err := checkAgainstRequest(n, s, r); err != nil {
		return err
	}
	switch r.Kind {
	case agentv1.MoveKind_MOVE_KIND_FIRST:
		if s.State == agentv1.InstallState_INSTALL_STATE_PROVEN {
			return fault.New(fault.Refused, "not-first", "store %s of %s is in use: a change of it is a renewal", s.Store,
				resource.Short(n.Name))
		}
	case agentv1.MoveKind_MOVE_KIND_RENEW, agentv1.MoveKind_MOVE_KIND_TRUST, agentv1.MoveKind_MOVE_KIND_SHRINK,
		agentv1.MoveKind_MOVE_KIND_TAKE_OVER,
		agentv1.MoveKind_MOVE_KIND_GIVE_BACK:
	default:
		return fault.New(fault.Invalid, "bad-kind", "a claim is for a first install, a renewal or a change of trust")
	}
	return nil
}

// checkNoOpenClaim refuses a second claim while the node has an open one. If that claim has expired or the agent has restarted,
// it marks the claim as lapsed instead.
func checkNoOpenClaim(a *state.Apply, n fleetdb.Node) error {
	var claim string
	var counter uint64
	var expires int64
	ok, err := state.Found(a.QueryRow(`SELECT claim, counter, expires_ms FROM moves WHERE node = ? AND state = ?`, n.Name, fleetdb.MoveOpen).
		Scan(&claim, &counter, &expires))
	if err != nil || !ok {
		return err
	}
	why := "the claim expired without a report"
	if expires > a.Now.UnixMilli() {
		if counter >= n.Agent.Counter {
			return fault.New(fault.Conflict, "claim-open", "%s has an open claim until %s", resource.Short(n.Name),
				state.Time(expires).Format(time.RFC3339)).Do("report its outcome first")
		}
		why = "the agent started again without a report"
	}
	return lapseClaim(a, claim, why)
}

func lapseClaim(a *state.Apply, claim, why string) error {
	_, err := a.Exec(`UPDATE moves SET state = ?, closed_ms = ?, detail = ? WHERE claim = ?`, fleetdb.MoveLapsed,
		a.Now.UnixMilli(), why, claim)
	return err
}

// mayRunInParallel reports whether an install may run in parallel, outside any wave. That is safe if no running ring depends
// on the store: Cassandra has not started yet, or it is stopped and peers would reject its expired certificate.
func mayRunInParallel(a *state.Apply, n fleetdb.Node, s fleetdb.Store, r *agentv1.ClaimMoveRequest) bool {
	if n.Running {
		return false
	}
	if r.Kind == agentv1.MoveKind_MOVE_KIND_FIRST {
		return len(s.Proven) == 0
	}
	return r.Kind == agentv1.MoveKind_MOVE_KIND_RENEW && s.Expired(a.Now)
}

// checkNoBlocker refuses while another node of the cluster is moving, or has moved and is not proved. Both nodes may hold the same
// data, so two failed moves could cost a quorum. A lapsed claim that was issued a certificate counts as not proved, because it is
// unknown what that node serves.
func checkNoBlocker(ctx context.Context, q state.Querier, node, cluster string, now int64) error {
	b, err := Blocker(ctx, q, node, cluster, now)
	if err != nil || b == nil {
		return err
	}
	return b.refusal()
}

// Blocking describes the node that other nodes wait for.
type Blocking struct {
	Node     string
	since    time.Time
	Until    time.Time
	Unproved string
}

func (b *Blocking) refusal() error {
	if b.Unproved != "" {
		return fault.New(fault.Refused, "wave-busy", "%s has moved and is not proved: store %s", resource.Short(b.Node), b.Unproved).
			Do("a node moves only when the one before it is proved: see `csm node get %s`; if that host is gone for good, revoke its agent",
				resource.Short(b.Node))
	}
	return fault.New(fault.Refused, "wave-busy", "%s has been changing its stores since %s, and may until %s", resource.Short(b.Node),
		b.since.Format(time.RFC3339), b.Until.Format(time.RFC3339)).
		Do("wait: the controller says when it is worth asking again")
}

// Blockers caches the first blocking node of each cluster during one read, because finding none scans the whole ring.
type Blockers map[string]*Blocking

// Of is like Blocker, but uses the cache.
func (known Blockers) Of(ctx context.Context, q state.Querier, node, cluster string, now int64) (b *Blocking, err error) {
	b, ok := known[cluster]
	if !ok {
		if b, err = Blocker(ctx, q, "", cluster, now); err != nil {
			return nil, err
		}
		known[cluster] = b
	}
	if b != nil && b.Node == node {
		return Blocker(ctx, q, node, cluster, now)
	}
	return b, nil
}

// Blocker returns the node whose move the given node must wait for, or nil.
func Blocker(ctx context.Context, q state.Querier, node, cluster string, now int64) (*Blocking, error) {
	var b Blocking
	var since, until int64
	ok, err := state.Found(q.QueryRowContext(ctx,
		`SELECT node, opened_ms, expires_ms FROM moves INDEXED BY moves_open
		WHERE cluster = ? AND state = 'open' AND alone = 1 AND node <> ? AND expires_ms > ? ORDER BY opened LIMIT 1`, cluster, node, now).Scan(&b.Node, &since, &until))
	if err != nil {
		return nil, err
	}
	if ok {
		b.since, b.Until = state.Time(since), state.Time(until)
		return &b, nil
	}
	ok, err = state.Found(q.QueryRowContext(ctx,
		`SELECT n.name, s.store FROM stores s CROSS JOIN nodes n ON n.name = s.node JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation
		WHERE s.name BETWEEN ? AND ? AND n.name <> ? AND s.unproved = 1 AND g.state <> ? ORDER BY n.name, s.store LIMIT 1`,
		cluster+"/", cluster+"0", node, fleetdb.Revoked).Scan(&b.Node, &b.Unproved))
	if err != nil || !ok {
		return nil, err
	}
	return &b, nil
}

func grantClaim(a *state.Apply, c *clusterv1.ClaimMove, n fleetdb.Node, s fleetdb.Store, alone bool) (*clusterv1.ClaimMoveReply, error) {
	now := a.Now.UnixMilli()
	expires := now + c.TtlMs
	r := c.Request
	if _, err := a.Exec(`INSERT INTO moves (claim, node, cluster, uid, incarnation, counter, store, kind, generation, request_id, state, alone, unproved_before,
		opened, opened_ms, expires_ms, closed_ms, issued_renew_at_ms, outcome, before_sha256, detail, took_ms, plan_hash)
		VALUES (?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,?,0,0,0,?,'',0,?)`,
		c.Claim, n.Name, n.Cluster, n.UID, n.Incarnation, n.Agent.Counter, s.Store, int(r.Kind), r.Generation, r.RequestId,
		fleetdb.MoveOpen, state.Flag(alone), state.Flag(s.Unproved),
		a.Index, now, expires, s.Leaf, fleetdb.Nullable(r.PlanHash)); err != nil {
		return nil, err
	}
	if r.Kind == agentv1.MoveKind_MOVE_KIND_TAKE_OVER {
		if err := rememberLeaf(a, s); err != nil {
			return nil, err
		}
	}
	// A move that needs no new certificate can take effect as soon as it is claimed.
	if trust.ChangesOnlyTrust(r.Kind) || r.Kind == agentv1.MoveKind_MOVE_KIND_GIVE_BACK {
		if _, err := a.Exec(`UPDATE stores SET unproved = 1 WHERE name = ?`, s.Name); err != nil {
			return nil, err
		}
	}
	a.Touch(state.Updated, n.Name)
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
	Names       nodenames.Names
	Cluster     string
	Authority   string
	Region      string
	TrustDomain string
	// Due is when the installed leaf expires. It is zero unless the move is a renewal.
	Due time.Time
}

// Default time limits.
const (
	// ClaimTTL is how long a move may take before its claim lapses. Package registry extends it for a node that waits for
	// Cassandra to poll its files.
	ClaimTTL = 15 * time.Minute
	// ProofTTL is how long a prober has to answer.
	ProofTTL = 20 * time.Second
)
