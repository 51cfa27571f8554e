package registry

import (
	"context"
	"crypto/sha256"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// AddAnchor registers an external anchor in a trust domain. Registering it again updates its owner, reason, expiry and
// rule.
func (f *Fleet) AddAnchor(ctx context.Context, trustDomain string, spec trust.AnchorSpec, actor string) (trust.Anchor, error) {
	if err := spec.Check(f.clock.Now()); err != nil {
		return trust.Anchor{}, err
	}
	rule, err := spec.Rule.Normalise()
	if err != nil {
		return trust.Anchor{}, err
	}
	d, err := f.GetTrustDomain(ctx, trustDomain)
	if err != nil {
		return trust.Anchor{}, err
	}
	if _, err := f.propose(ctx, d.Cluster, actor, spec.Reason, &clusterv1.AddExternalAnchor{Cluster: d.Cluster, Der: spec.Certificate.Raw,
		Owner: spec.Owner, Reason: spec.Reason, ExpiresMs: spec.Expires.UnixMilli(), Rule: rule.ToWire()}); err != nil {
		return trust.Anchor{}, err
	}
	sum := sha256.Sum256(spec.Certificate.Raw)
	return f.GetAnchor(ctx, resource.Anchor(trustDomain, fleetdb.HexText(sum[:])))
}

// RemoveAnchor unregisters an external anchor. Nodes that joined with it stay, and no truststore changes.
func (f *Fleet) RemoveAnchor(ctx context.Context, name, reason, actor string) error {
	_, err := f.propose(ctx, name, actor, reason, &clusterv1.RemoveExternalAnchor{Name: name, Reason: reason})
	return err
}

// GetTrustDomain reads a trust domain with its anchors.
func (f *Fleet) GetTrustDomain(ctx context.Context, name string) (trust.TrustDomain, error) {
	list, err := f.trustDomains(ctx, `trust_domain = ?`, name)
	if err != nil {
		return trust.TrustDomain{}, err
	}
	if len(list) == 0 {
		return trust.TrustDomain{}, fault.New(fault.NotFound, "no-trust-domain", "there is no trust domain %.200q", name).
			Do("see `csm cluster trust list`: each cluster has one of its name")
	}
	return list[0], nil
}

// ListTrustDomains reads the trust domains of a tenant, by name.
func (f *Fleet) ListTrustDomains(ctx context.Context, tenant string) ([]trust.TrustDomain, error) {
	p := resource.Tenant(tenant) + "/"
	if tenant == "-" {
		p = "tenants/"
	}
	return f.trustDomains(ctx, `substr(trust_domain, 1, length(?1)) = ?1`, p)
}

func (f *Fleet) trustDomains(ctx context.Context, where string, args ...any) ([]trust.TrustDomain, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) ([]trust.TrustDomain, error) {
		list, err := state.Collect(ctx, q, func(r state.Scanner) (d trust.TrustDomain, err error) {
			return d, r.Scan(&d.Name, &d.Cluster, &d.Version, &d.Revision)
		}, `SELECT trust_domain, name, bundle_version, revision FROM clusters WHERE `+where+` ORDER BY trust_domain`, args...)
		for i := range list {
			if err != nil {
				break
			}
			list[i].Anchors, err = f.anchorsOf(ctx, q, list[i].Name)
		}
		return list, err
	})
}

// anchorsOf returns the authority's anchors, then the external ones.
func (f *Fleet) anchorsOf(ctx context.Context, q state.Querier, trustDomain string) ([]trust.Anchor, error) {
	own, err := state.Collect(ctx, q, func(r state.Scanner) (trust.Anchor, error) {
		a := trust.Anchor{TrustDomain: trustDomain, Kind: "authority", State: "active"}
		var der []byte
		if err := r.Scan(&der, &a.Revision); err != nil {
			return a, err
		}
		return a, a.Read(der)
	}, `SELECT der, added FROM trust_anchors WHERE trust_domain = ? ORDER BY sha256`, trustDomain)
	if err != nil {
		return nil, err
	}
	other, err := f.externalAnchors(ctx, q, `trust_domain = ?`, trustDomain)
	return append(own, other...), err
}

func (f *Fleet) externalAnchors(ctx context.Context, q state.Querier, where string, args ...any) ([]trust.Anchor, error) {
	now := f.clock.Now()
	return state.Collect(ctx, q, func(r state.Scanner) (trust.Anchor, error) {
		a := trust.Anchor{Kind: "external", State: "active"}
		var der []byte
		var rule string
		var expires, created int64
		if err := r.Scan(&a.TrustDomain, &a.Cluster, &der, &a.Owner, &a.Reason, &rule, &expires, &a.Creator, &created,
			&a.Revision); err != nil {
			return a, err
		}
		a.Expires, a.Created = state.Time(expires), state.Time(created)
		if !now.Before(a.Expires) {
			a.State = "expired"
		}
		x, err := nodenames.RuleFromColumn(rule)
		if err != nil {
			return a, err
		}
		a.Rule = &x
		return a, a.Read(der)
	}, `SELECT trust_domain, cluster, der, owner, reason, rule, expires_ms, creator, created_ms, revision FROM external_anchors WHERE `+
		where+` ORDER BY name`, args...)
}

// GetAnchor reads one anchor.
func (f *Fleet) GetAnchor(ctx context.Context, name string) (trust.Anchor, error) {
	d, err := f.GetTrustDomain(ctx, resource.Parent(name))
	if err != nil {
		return trust.Anchor{}, err
	}
	for _, a := range d.Anchors {
		if a.Name == name {
			return a, nil
		}
	}
	return trust.Anchor{}, trust.NoAnchor(name)
}

// JoinAnchors returns the external anchors with which an agent may join. cluster is a full name or an ID.
func (f *Fleet) JoinAnchors(ctx context.Context, cluster string) ([]trust.Anchor, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) ([]trust.Anchor, error) {
		return f.externalAnchors(ctx, q, `cluster = ?1 OR substr(cluster, -length(?2)) = ?2`, cluster, "/clusters/"+cluster)
	})
}

// Onboard lets CSM add our anchors to the cluster's foreign stores, one node at a time (trust first). Their leaves and
// their existing anchors stay in place.
func (f *Fleet) Onboard(ctx context.Context, cluster, reason, actor string) error {
	if reason == "" {
		return fault.NoReason()
	}
	_, err := f.propose(ctx, cluster, actor, reason, &clusterv1.OnboardCluster{Cluster: cluster, Reason: reason})
	return err
}

// Release stops managing a cluster: its agents make no more changes, its nodes get no certificates, and no node can
// join. This is final for the cluster name.
func (f *Fleet) Release(ctx context.Context, cluster, reason, actor string) error {
	if reason == "" {
		return fault.NoReason()
	}
	_, err := f.propose(ctx, cluster, actor, reason, &clusterv1.ReleaseCluster{Cluster: cluster, Reason: reason})
	return err
}

// readLifecycle fills in c.Onboarded and c.Released.
func (c *Cluster) readLifecycle(ctx context.Context, q state.Querier) error {
	l, err := trust.LifecycleOf(ctx, q, c.Name)
	if err != nil {
		return err
	}
	c.Onboarded = state.Time(l.Onboarded)
	if l.Released > 0 {
		c.Released = &Release{Actor: l.Releaser, Reason: l.Reason, Time: state.Time(l.Released)}
	}
	return nil
}
