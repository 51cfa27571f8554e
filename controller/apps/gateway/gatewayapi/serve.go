package gatewayapi

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/apps/gateway"
	"github.com/cassandra-security-manager/csm/controller/apps/gateway/proxy"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// namesLimit bounds the reads of the ledger, whose outage must not take gateways out of their load balancer.
const namesLimit = time.Second

// routingTable returns what a gateway process needs, from one version of the state.
func (s *service) routingTable(ctx context.Context, name string) (proxy.RoutingTable, error) {
	var g gateway.Gateway
	var routed []gateway.Node
	t, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (t proxy.RoutingTable, err error) {
		if g, err = gateway.Kind.Read(ctx, q, name); err != nil {
			return t, err
		}
		ring, err := gateway.ReadRing(ctx, q, g.Cluster)
		if err != nil {
			return t, err
		}
		t = proxy.RoutingTable{Host: g.Host, MetadataPort: g.MetadataPort, CQLPort: g.CQLPort, Datacenter: ring.LocalDatacenter(g),
			Authority: ring.ServedAuthority(), Routes: []proxy.NodeRoute{}}
		routed = slices.DeleteFunc(ring.Nodes, func(n gateway.Node) bool { return n.Excluded != "" })
		if t.Issuers, err = gateway.Issuers(ctx, q, g.Cluster, s.Env.Clock.Now()); err != nil {
			return t, err
		}
		t.Anchors, err = gateway.Anchors(ctx, q, g.Cluster)
		return t, err
	})
	ctx, cancel := context.WithTimeout(ctx, namesLimit)
	defer cancel()
	for _, n := range routed {
		named, unknown := s.names.Carries(ctx, n, g)
		t.Routes = append(t.Routes, proxy.NodeRoute{HostID: n.HostID, Address: n.Address(), Local: n.Datacenter == t.Datacenter,
			Running: n.Running, LacksName: !named && unknown == nil})
	}
	return t, err
}

// certify signs a certificate that carries the gateway's host and no other name. A process asks at each start and
// renewal, so a second person approves the host instead (describeHost).
func (s *service) certify(ctx context.Context, name string, csr []byte, actor string) (proxy.MetadataCertificate, error) {
	r, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (issuance.Request, error) {
		g, err := gateway.Kind.Read(ctx, q, name)
		if err != nil {
			return issuance.Request{}, err
		}
		ring, err := gateway.ReadRing(ctx, q, g.Cluster)
		return metadataRequest(g, ring, csr, actor), err
	})
	if err != nil {
		return proxy.MetadataCertificate{}, err
	}
	issued, err := s.Issuance.Issue(approval.Exempt(ctx), r)
	if err != nil {
		return proxy.MetadataCertificate{}, err
	}
	return proxy.MetadataCertificate{Chain: issued.Chain, Authority: r.Authority, RenewTime: issued.RenewAt}, nil
}

func metadataRequest(g gateway.Gateway, ring gateway.Ring, csr []byte, actor string) issuance.Request {
	return issuance.Request{Actor: actor, Reason: "metadata service of gateway " + gateway.ShortName(g.Name),
		Tenant: resource.Segment(g.Name, "tenants"), Authority: ring.ServedAuthority(), Region: ring.Region, Template: "server",
		ServerOnly: true, Own: true, CSR: csr, Names: certificate.Names{DNS: []string{g.Host}}}
}
