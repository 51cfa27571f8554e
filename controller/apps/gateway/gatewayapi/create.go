package gatewayapi

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/apps/gateway"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/rehearsal"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/stored/storedapi"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// NewGateway is a request to create a gateway.
type NewGateway struct {
	ID string `json:"id" maxLength:"63" example:"main"`
	GatewaySettings
}

// GatewaySettings says where clients reach a gateway.
type GatewaySettings struct {
	Host         string `json:"host" maxLength:"254" example:"cql.example.com" doc:"the DNS name that clients connect to"`
	MetadataPort int    `json:"metadataPort,omitempty" minimum:"1" maximum:"65535" default:"29080"`
	CQLPort      int    `json:"cqlPort,omitempty" minimum:"1" maximum:"65535" default:"29042"`
	Datacenter   string `json:"datacenter,omitempty" maxLength:"256" doc:"local for drivers; required if the ring has several"`
}

func (s *service) create(ctx context.Context, name string, b NewGateway) error {
	c, err := s.define(ctx, name, b.GatewaySettings)
	if err != nil {
		return err
	}
	return storedapi.Propose(ctx, s.Log, name, c)
}

func (s *service) update(ctx context.Context, old gateway.Gateway, b GatewaySettings) error {
	b.Datacenter = cmp.Or(b.Datacenter, old.Datacenter)
	c, err := s.define(ctx, old.Name, b)
	if err != nil {
		return err
	}
	return storedapi.Propose(ctx, s.Log, old.Name, &clusterv1.UpdateGateway{Gateway: c})
}

// define checks a gateway's settings against its ring.
func (s *service) define(ctx context.Context, name string, b GatewaySettings) (*clusterv1.CreateGateway, error) {
	host, err := parseHost(b.Host)
	if err != nil {
		return nil, err
	}
	if b.MetadataPort == b.CQLPort {
		return nil, fault.New(fault.Invalid, "same-ports", "the metadata service and CQL both have port %d", b.CQLPort).
			Do("give each a port of its own")
	}
	g := gateway.Gateway{Name: name, Cluster: resource.Parent(name), Host: host}
	ring, err := s.readRing(ctx, g.Cluster)
	if err != nil {
		return nil, err
	}
	if g.Datacenter, err = chooseDatacenter(b.Datacenter, ring.Datacenters()); err != nil {
		return nil, err
	}
	return &clusterv1.CreateGateway{Name: name, Host: host, MetadataPort: uint32(b.MetadataPort), CqlPort: uint32(b.CQLPort),
		Datacenter: g.Datacenter}, s.rehearse(ctx, g, ring)
}

func parseHost(typed string) (string, error) {
	_, notAddress := netip.ParseAddr(typed)
	names, err := certificate.ParseNames([]string{typed}, nil, nil)
	if err != nil || notAddress == nil || strings.Contains(typed, "*") {
		return "", fault.New(fault.Invalid, "bad-host", "%.100q is not a DNS name", typed).
			Do("give a name such as cql.example.com, without a port; the Node.js driver cannot verify an address")
	}
	return names.DNS[0], nil
}

// chooseDatacenter fixes the local data centre now, so that a new one, which may hold no data yet, never becomes local.
func chooseDatacenter(asked string, known []string) (string, error) {
	switch {
	case len(known) == 0 || slices.Contains(known, asked):
		return asked, nil
	case asked == "" && len(known) == 1:
		return known[0], nil
	}
	return "", fault.New(fault.Invalid, "bad-datacenter", "the gateway needs one of the cluster's data centres: %.500s",
		strings.Join(known, ", ")).Do("choose it with --datacenter")
}

// rehearse refuses a host that a template, a policy or the CA's constraints forbid. Otherwise no node could renew any more.
func (s *service) rehearse(ctx context.Context, g gateway.Gateway, ring gateway.Ring) error {
	now := s.Clock.Now()
	issuer, issuerEnd, err := s.Authorities.IssuerAt(ctx, ring.Authority, ring.Region, now)
	if err != nil {
		return err
	}
	requests, err := s.futureRequests(ctx, g, ring)
	if err != nil {
		return err
	}
	for _, r := range requests {
		if _, err := s.Issuance.Rehearse(ctx, r, now, issuer, issuerEnd); err != nil {
			f := fault.From(err)
			return fault.New(f.Code, f.Reason, "%s would get no certificate with the name %s: %s",
				cmp.Or(resource.Short(r.Node), "the metadata service"), g.Host, f.Message).Do("%s", f.Remedy)
		}
	}
	return nil
}

// futureRequests returns the requests that the gateway and each node will make once the gateway exists.
func (s *service) futureRequests(ctx context.Context, g gateway.Gateway, ring gateway.Ring) ([]issuance.Request, error) {
	csr, err := rehearsal.CSR()
	if err != nil {
		return nil, err
	}

	all := []issuance.Request{metadataRequest(g, ring, csr, rest.Actor(ctx))}
	for _, n := range ring.Nodes {
		renewal := rehearsal.Renewal{Node: n.Name, UID: n.UID, Incarnation: n.Incarnation, Authority: ring.Authority, Region: ring.Region,
			Store: cmp.Or(n.Store, "node")}
		renewal.Names, err = state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (nodenames.Names, error) {
			return n.Names.WithShared(ctx, q, g.Cluster, renewal.Store)
		})
		if err != nil {
			return nil, err
		}

		renewal.Names.DNS = append(slices.Clip(renewal.Names.DNS), g.Host)
		r, err := renewal.Request(ctx, s.Authorities)
		if err != nil {
			return nil, err
		}
		all = append(all, r)
	}
	return all, nil
}
