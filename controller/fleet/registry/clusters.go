package registry

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// CreateCluster creates a cluster whose nodes get certificates from spec.Authority and trust its anchors.
func (f *Fleet) CreateCluster(ctx context.Context, spec ClusterSpec, actor string) (Cluster, error) {
	tenant, id := resource.Segment(spec.Name, "tenants"), resource.Segment(spec.Name, "clusters")
	if spec.Name != resource.Cluster(tenant, id) {
		return Cluster{}, fault.New(fault.Invalid, "bad-name", "%.200q is not the name of a cluster", spec.Name).
			Do("it looks like %s", resource.Cluster(resource.DefaultTenant, "prod-eu"))
	}
	if err := resource.CheckID("cluster", id); err != nil {
		return Cluster{}, err
	}
	if spec.Authority == "" {
		return Cluster{}, fault.New(fault.Invalid, "no-authority", "a cluster needs an authority that signs for its nodes").
			Do("name one of `csm ca list`, or make one with `csm ca create`")
	}
	if err := CheckSameTenant(spec.Name, spec.Authority); err != nil {
		return Cluster{}, err
	}
	anchors, err := f.anchors(ctx, spec.Authority)
	if err != nil {
		return Cluster{}, err
	}
	uid, err := f.newID()
	if err != nil {
		return Cluster{}, err
	}
	if _, err := f.propose(ctx, spec.Name, actor, "", &clusterv1.CreateCluster{Name: spec.Name, Uid: uid,
		CassandraName: spec.CassandraName, Authority: spec.Authority, Region: spec.Region, Anchors: anchors}); err != nil {
		return Cluster{}, err
	}
	return f.GetCluster(ctx, spec.Name)
}

// GrowTrust adds the authority's new anchors to the cluster's trust domain. Each store then moves, one node at a time.
// GrowTrust never removes anchors; only the last step of a rotation does.
func (f *Fleet) GrowTrust(ctx context.Context, cluster, actor string) (Cluster, error) {
	c, err := f.GetCluster(ctx, cluster)
	if err != nil {
		return Cluster{}, err
	}
	anchors, err := f.anchors(ctx, c.Authority)
	if err != nil {
		return Cluster{}, err
	}
	if _, err := f.propose(ctx, cluster, actor, "trust grows", &clusterv1.GrowTrust{Cluster: cluster, Anchors: anchors}); err != nil {
		return Cluster{}, err
	}
	return f.GetCluster(ctx, cluster)
}

func applyCreateCluster(a *state.Apply, c *clusterv1.CreateCluster) (*clusterv1.Empty, error) {
	var n int
	if err := a.QueryRow(`SELECT count(*) FROM clusters WHERE name = ?`, c.Name).Scan(&n); err != nil {
		return nil, err
	}
	if n > 0 {
		return nil, fault.New(fault.Conflict, "cluster-exists", "the cluster %s exists already", c.Name).
			Do("see it with `csm cluster get %s`", resource.Last(c.Name))
	}
	if len(c.Anchors) == 0 {
		return nil, fault.New(fault.Refused, "no-anchors", "the authority %s has no trust anchor yet", c.Authority).
			Do("wait until its root is made: `csm ca get %s`", resource.Last(c.Authority))
	}
	trustDomain := resource.Tenant(resource.Segment(c.Name, "tenants")) + "/trustDomains/" + resource.Last(c.Name)
	now := a.Now.UnixMilli()
	if _, err := a.Exec(`INSERT INTO clusters (name, uid, cassandra_name, authority, region, trust_domain, bundle_version, changed, created_ms, updated_ms, revision)
		VALUES (?,?,?,?,?,?,?,?,?,?,?)`, c.Name, c.Uid, c.CassandraName, c.Authority, c.Region, trustDomain, a.Index,
		a.Index, now, now, a.Index); err != nil {
		return nil, err
	}
	if _, err := trust.InsertAnchors(a, trustDomain, c.Anchors); err != nil {
		return nil, err
	}
	a.Touch(state.Created, c.Name)
	a.Touch(state.Created, trustDomain)
	return &clusterv1.Empty{}, nil
}

func (g gatedHandlers) applyGrowTrust(a *state.Apply, c *clusterv1.GrowTrust) (*clusterv1.Empty, error) {
	var trustDomain string
	if ok, err := state.Found(a.QueryRow(`SELECT trust_domain FROM clusters WHERE name = ?`, c.Cluster).Scan(&trustDomain)); err != nil {
		return nil, err
	} else if !ok {
		return nil, fleetdb.NoCluster(c.Cluster)
	}
	held, err := state.Collect(a.Context(), a.Querier(), state.Bytes,
		`SELECT der FROM trust_anchors WHERE trust_domain = ? ORDER BY sha256`, trustDomain)
	if err != nil {
		return nil, err
	}
	for _, h := range held {
		if !fleetdb.Contains(c.Anchors, h) {
			return nil, fault.New(fault.Refused, "trust-would-shrink",
				"an anchor that %s trusts is no longer one of its authority's", trustDomain).
				Do("anchors are taken away only as the last step of a rotation, when every node is proved without them")
		}
	}
	if err := g.MayRaise(a, c.Cluster, ""); err != nil {
		return nil, err
	}
	added, err := trust.AddAnchors(a, c.Cluster, c.Anchors)
	if err != nil || added == 0 {
		return &clusterv1.Empty{}, err
	}
	_, err = a.Exec(`UPDATE stores SET generation = ?, reason = 'trust grows', wish_move = ?, plan_hash = NULL WHERE node IN (SELECT name FROM nodes WHERE cluster = ?)`,
		a.Index, int(agentv1.MoveKind_MOVE_KIND_TRUST), c.Cluster)
	return &clusterv1.Empty{}, err
}

// CheckSameTenant refuses an authority that does not belong to the tenant of the cluster. Issuance would refuse each
// certificate that a node of the cluster requests from it.
func CheckSameTenant(cluster, authority string) error {
	tenant := resource.Segment(cluster, "tenants")
	if resource.Segment(authority, "tenants") == tenant {
		return nil
	}
	return fault.New(fault.Refused, "wrong-tenant", "%.200s is not a CA of tenant %.63s, so it cannot sign for the nodes of %.63s",
		authority, tenant, resource.Last(cluster)).Do("choose a CA from `csm ca list -T %.63s`", tenant)
}
