package registry

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing/nodetarget"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// TemplateNode is the template of a node's certificate.
const TemplateNode = "node"

// maxTargetReads limits concurrent reads of targets to half of the state's readers. A freeze wakes thousands of streams
// at once, and other reads must not time out behind them.
const maxTargetReads = 4

// recountEvery is how soon a node of a small data centre learns that a third has come. No command signals that.
const recountEvery = time.Minute

// Target reads the desired state of a node. recheck is when the target may change without a command (a freeze ends), or
// zero. Callers must not modify the anchors, which all targets of a cluster share.
func (f *Fleet) Target(ctx context.Context, node string) (t *agentv1.Target, recheck time.Time, err error) {
	select {
	case f.targets <- struct{}{}:
		defer func() { <-f.targets }()
	case <-ctx.Done():
		return nil, recheck, fault.From(ctx.Err())
	}
	t, err = state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (*agentv1.Target, error) {
		t := &agentv1.Target{Node: node}
		var names, cluster string
		ok, err := state.Found(q.QueryRowContext(ctx,
			`SELECT n.incarnation, n.names, c.name, c.trust_domain, c.bundle_version FROM nodes n JOIN clusters c ON c.name = n.cluster WHERE n.name = ?`, node).
			Scan(&t.Incarnation, &names, &cluster, &t.TrustDomain, &t.BundleVersion))
		if err != nil {
			return nil, err
		}
		if !ok {
			return nil, fleetdb.NoNode(node)
		}
		n, err := nodenames.FromColumn(names)
		if err != nil {
			return nil, err
		}
		if t.Generation, err = targetGeneration(ctx, q, node); err != nil {
			return nil, err
		}
		if t.Anchors, err = f.anchorsAt(ctx, q, t.TrustDomain, t.BundleVersion); err != nil {
			return nil, err
		}
		if t.Withdrawn, err = trust.WithdrawnAnchors(ctx, q, t.TrustDomain); err != nil {
			return nil, err
		}
		z, err := freeze.Lookup(ctx, q, node, f.clock.Now().UnixMilli())
		if err != nil {
			return nil, err
		}
		if z != nil {
			t.Frozen, recheck = &agentv1.Frozen{Active: true, Scope: z.Scope, Actor: z.Actor, Reason: z.Reason,
				Since: timestamppb.New(z.Since)}, z.Until
			if !z.Until.IsZero() {
				t.Frozen.Until = timestamppb.New(z.Until)
			}
		}
		if t.Stores, err = storeTargets(ctx, q, node, n); err != nil {
			return nil, err
		}
		for _, s := range t.Stores {
			if s.Revoked, err = f.isRevoked(ctx, q, s.LeafSha256); err != nil {
				return nil, err
			}
		}
		if err := orders.AddToTarget(ctx, q, t, f.clock.Now()); err != nil {
			return nil, err
		}
		if err := ring.AddLinkRequest(ctx, q, t, f.clock.Now()); err != nil {
			return nil, err
		}
		if t.Look, err = ring.LastHealthRequest(ctx, q, cluster); err != nil {
			return nil, err
		}
		if t.Migration, err = nodetarget.Read(ctx, q, node); err != nil {
			return nil, err
		}
		t.Look = max(t.Look, t.Migration.GetLook())
		if t.Protection, err = protection.TargetFor(ctx, q, cluster, node, f.clock.Now()); err != nil {
			return nil, err
		}
		if slices.Contains(t.Protection.GetRequired(), nodeconfig.LocalLogins) {
			if soon := f.clock.Now().Add(recountEvery); recheck.IsZero() || soon.Before(recheck) {
				recheck = soon
			}
		}
		if err := withholdAfterRestore(ctx, q, t); err != nil {
			return nil, err
		}
		return t, setLifecycleFields(ctx, q, cluster, t)
	})
	return t, recheck, err
}

// withholdAfterRestore removes, during a hold, the orders that an agent follows without a claim.
func withholdAfterRestore(ctx context.Context, q state.Querier, t *agentv1.Target) error {
	status, err := restored.Read(ctx, q)
	if status.Held {
		t.Migration, t.Cycle, t.CycleUntil, t.CycleOrders = nil, 0, nil, nil
	}
	return err
}

// setLifecycleFields sets Target.Released from the cluster's lifecycle. In an onboarded cluster it also sets TrustOnly on each store
// that holds another CA's leaf.
func setLifecycleFields(ctx context.Context, q state.Querier, cluster string, t *agentv1.Target) error {
	l, err := trust.LifecycleOf(ctx, q, cluster)
	if err != nil {
		return err
	}
	if l.Released > 0 {
		t.Released = "let go by " + l.Releaser + ": " + l.Reason
	}
	if l.Onboarded == 0 {
		return nil
	}
	foreign, err := state.Collect(ctx, q, state.Text,
		`SELECT store FROM stores WHERE node = ? AND leaf_sha256 IS NOT NULL AND wanted_sha256 IS NULL
		AND (state IN (?,?) OR installed > 0) AND NOT `+fleetdb.GivenLeaf+` ORDER BY store`, t.Node,
		int(agentv1.InstallState_INSTALL_STATE_FOREIGN), int(agentv1.InstallState_INSTALL_STATE_FAILED))
	for _, s := range t.Stores {
		s.TrustOnly = slices.Contains(foreign, s.Store)
	}
	return err
}

func storeTargets(ctx context.Context, q state.Querier, node string, n nodenames.Names) ([]*agentv1.StoreTarget, error) {
	return state.Collect(ctx, q, func(r state.Scanner) (*agentv1.StoreTarget, error) {
		s := &agentv1.StoreTarget{Template: TemplateNode, Names: n.Wire(), KeyAlgorithm: "P-384"}
		var renewAt int64
		err := r.Scan(&s.Store, &s.Generation, &renewAt, &s.LeafSha256, &s.Reason, &s.Move, &s.PlanHash, &s.KeptSha256, &s.KeptDone)
		if renewAt != 0 {
			s.RenewAt = timestamppb.New(state.Time(renewAt))
		}
		return s, err
	}, `SELECT store, generation, renew_at_ms, coalesce(wanted_sha256, CASE WHEN `+fleetdb.GivenLeaf+
		` THEN leaf_sha256 END), reason, wish_move, plan_hash, kept_sha256, kept_done FROM stores WHERE node = ? ORDER BY store`, node)
}

// targetGeneration returns the index of the newest log entry that changed the node's target. It never decreases,
// because each of its parts only grows.
func targetGeneration(ctx context.Context, q state.Querier, node string) (g uint64, err error) {
	s := fleetdb.Scopes(node)
	err = q.QueryRowContext(ctx,
		`SELECT max(coalesce((SELECT changed FROM nodes WHERE name = ?), 0), coalesce((SELECT changed FROM clusters WHERE name = ?), 0),
		coalesce((SELECT max(generation) FROM stores WHERE node = ?), 0), coalesce((SELECT max(changed) FROM freezes WHERE scope IN (?,?,?,?)), 0))`,
		s[0], s[1], s[0], s[0], s[1], s[2], s[3]).Scan(&g)
	return g, err
}

// anchorsAt returns the anchors of a trust domain. It reads them once per version.
func (f *Fleet) anchorsAt(ctx context.Context, q state.Querier, trustDomain string, version uint64) ([][]byte, error) {
	f.mu.Lock()
	b, ok := f.bundles[trustDomain]
	f.mu.Unlock()
	if ok && b.version == version {
		return b.anchors, nil
	}
	anchors, err := state.Collect(ctx, q, state.Bytes, `SELECT der FROM trust_anchors WHERE trust_domain = ? ORDER BY sha256`, trustDomain)
	if err != nil {
		return nil, err
	}
	f.mu.Lock()
	f.bundles[trustDomain] = cachedAnchors{version, anchors}
	f.mu.Unlock()
	return anchors, nil
}

// aheadTTL is how long a refused agent stays in NodesAhead. An agent retries each controller every few seconds, so
// after this time it was either accepted elsewhere or stopped.
const aheadTTL = 3 * time.Minute

// aheadNodes records when each node's agent last presented a generation that this state never had. It is not
// replicated, because these agents contact every controller.
type aheadNodes struct {
	mu   sync.Mutex
	seen map[string]time.Time
}

// IsAhead reports whether a node's agent has seen a higher generation than its current target, and remembers the answer
// for NodesAhead. Generations never decrease, so true means that the state was rolled back. The caller must first make
// sure that this controller is not just lagging.
func (f *Fleet) IsAhead(ctx context.Context, node string, highest uint64) (bool, error) {
	generation, err := state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (uint64, error) {
		return targetGeneration(ctx, q, node)
	})
	if err != nil {
		return false, err
	}
	f.ahead.mu.Lock()
	defer f.ahead.mu.Unlock()
	if highest <= generation {
		delete(f.ahead.seen, node)
		return false, nil
	}
	if f.ahead.seen == nil {
		f.ahead.seen = map[string]time.Time{}
	}
	f.ahead.seen[node] = f.clock.Now()
	return true, nil
}

// NodesAhead returns the sorted names of the nodes for which IsAhead recently returned true.
func (f *Fleet) NodesAhead() []string {
	f.ahead.mu.Lock()
	defer f.ahead.mu.Unlock()
	now := f.clock.Now()
	maps.DeleteFunc(f.ahead.seen, func(_ string, at time.Time) bool { return now.Sub(at) > aheadTTL })
	return slices.Sorted(maps.Keys(f.ahead.seen))
}
