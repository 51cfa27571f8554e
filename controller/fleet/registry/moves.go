package registry

import (
	"context"
	"database/sql"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/restoredrift"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Complete closes a claim with its outcome. Repeating the same outcome succeeds.
func (f *Fleet) Complete(ctx context.Context, uid string, incarnation uint64, r *agentv1.ReportMoveRequest) error {
	c := &clusterv1.CompleteMove{Uid: uid, Incarnation: incarnation, Claim: r.Claim, Outcome: r.Outcome,
		BeforeSha256: r.BeforeSha256, AfterSha256: r.AfterSha256,
		Proofs: r.Proofs, Detail: r.Detail, TookMs: r.Took.AsDuration().Milliseconds()}
	if r.Store != nil {
		b, err := proto.Marshal(r.Store)
		if err != nil {
			return fault.Wrap(err, fault.Invalid, "bad-facts", "the store's facts cannot be encoded")
		}
		c.Store = b
	}
	_, err := f.propose(ctx, "", fleetdb.AgentActor(uid, incarnation), "", c)
	return err
}

// Claim requests permission to change a store. The reason of a fault names the gate that refused. After "wave-busy",
// WaveSignal fires when a retry may succeed.
func (f *Fleet) Claim(ctx context.Context, uid string, r *agentv1.ClaimMoveRequest) (claim string, expires time.Time, err error) {
	if r.GetRequestId() == "" {
		return "", time.Time{}, fault.New(fault.Invalid, "no-request-id", "a claim needs a request id")
	}
	if err := f.checkAfterRestore(ctx, uid, r); err != nil {
		return "", time.Time{}, err
	}
	id, err := f.newID()
	if err != nil {
		return "", time.Time{}, err
	}
	ttl, err := f.claimTTL(ctx, r.Node)
	if err != nil {
		return "", time.Time{}, err
	}
	out, err := state.ReplyAs[*clusterv1.ClaimMoveReply](f.propose(ctx, r.Node, fleetdb.AgentActor(uid, r.Incarnation), "",
		&clusterv1.ClaimMove{Claim: id, Uid: uid, Request: r, TtlMs: ttl.Milliseconds()}))
	if err != nil {
		return "", time.Time{}, err
	}
	return out.Claim, state.Time(out.ExpiresMs), nil
}

// checkAfterRestore keeps a restored state from taking a node back. If the node is ahead and wants to move, it requests a
// renewal, which the agent then claims.
func (f *Fleet) checkAfterRestore(ctx context.Context, uid string, r *agentv1.ClaimMoveRequest) error {
	outdated, err := state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (bool, error) {
		var own bool
		err := q.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM nodes WHERE name = ? AND uid = ?)`, r.Node, uid).Scan(&own)
		if err != nil || !own { // Apply refuses a claim for another node
			return false, err
		}
		return restoredrift.CheckClaim(ctx, q, r, f.clock.Now())
	})
	if outdated {
		_, err = f.RequestRenewal(ctx, r.Node, r.Store, restoredrift.Reason, "restore")
	}
	return err
}

// CanClaim reports whether the node could claim without waiting for another node. If not, retry is when the blocking
// claim expires, or zero if only an event can unblock the node.
func (f *Fleet) CanClaim(ctx context.Context, node, cluster string) (free bool, retry time.Time, err error) {
	free, err = state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (bool, error) {
		b, err := storeupdate.Blocker(ctx, q, node, cluster, f.clock.Now().UnixMilli())
		if b != nil {
			retry = b.Until
		}
		return b == nil, err
	})
	return free, retry, err
}

// OpenClaim reads an open claim from this controller's state. It returns NotFound if the claim has ended or is not
// applied here yet.
func (f *Fleet) OpenClaim(ctx context.Context, claim string) (storeupdate.OpenClaim, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (storeupdate.OpenClaim, error) {
		o := storeupdate.OpenClaim{Claim: claim}
		var names string
		var expires, due int64
		err := q.QueryRowContext(ctx, `SELECT m.node, m.uid, m.incarnation, m.store, m.kind, m.expires_ms, n.names, c.name, `+
			storeupdate.AuthorityOf+`, c.region, c.trust_domain, coalesce(s.not_after_ms, 0)
			FROM moves m JOIN nodes n ON n.name = m.node JOIN clusters c ON c.name = m.cluster LEFT JOIN stores s ON s.node = m.node AND s.store = m.store WHERE m.claim = ? AND m.state = 'open'`, claim).
			Scan(&o.Node, &o.UID, &o.Incarnation, &o.Store, &o.Kind, &expires, &names, &o.Cluster, &o.Authority, &o.Region,
				&o.TrustDomain, &due)
		if err == sql.ErrNoRows {
			return o, fleetdb.NoClaim()
		}
		if err != nil {
			return o, err
		}
		o.Expires = state.Time(expires)
		if o.Kind == agentv1.MoveKind_MOVE_KIND_RENEW && due > 0 {
			o.Due = state.Time(due)
		}
		if o.Names, err = nodenames.FromColumn(names); err != nil {
			return o, err
		}
		o.Names, err = o.Names.WithShared(ctx, q, o.Cluster, o.Store)
		return o, err
	})
}

// claimTTL returns the lifetime of a node's claim. If Cassandra polls its files, this includes two reload delays: one
// for the install and one for a rollback.
func (f *Fleet) claimTTL(ctx context.Context, node string) (time.Duration, error) {
	var i agentv1.InstanceFacts
	b, err := state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (b []byte, err error) {
		_, err = state.Found(q.QueryRowContext(ctx, `SELECT instance FROM nodes WHERE name = ?`, node).Scan(&b))
		return b, err
	})
	if err == nil {
		err = proto.Unmarshal(b, &i)
	}
	return storeupdate.ClaimTTL + 2*storeupdate.ReloadDelay(&i), err
}
