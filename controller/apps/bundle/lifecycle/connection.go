package lifecycle

import (
	"cmp"
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/apps/gateway"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// BundleConnection says how the current file of a bundle reaches its cluster.
type BundleConnection struct {
	Gateway       bool     `json:"gateway" doc:"the file names a gateway, so drivers can open it as a Secure Connect Bundle"`
	GatewayHost   string   `json:"gatewayHost,omitempty" example:"cql.example.com"`
	ContactPoints []string `json:"contactPoints" example:"[\"10.0.0.1\"]" doc:"hosts for direct connections"`
	Port          string   `json:"port" example:"9042"`
}

// ConnectionOf returns how a bundle connects now. A file that is older than the gateway does not name it.
func (s *Service) ConnectionOf(ctx context.Context, b bundle.Bundle) (*BundleConnection, error) {
	gateways, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) ([]gateway.Gateway, error) {
		return gateway.OfCluster(ctx, q, b.Cluster)
	})
	if err != nil {
		return nil, err
	}
	gateways = slices.DeleteFunc(gateways, func(g gateway.Gateway) bool { return g.CreateTime.After(b.Current().CreateTime) })
	g, err := chooseGateway(gateways, b.Spec)
	if err != nil && !fault.HasReason(err, "no-gateway") {
		return nil, err
	}

	nodes, err := s.activeNodes(ctx, b.Cluster)
	if err != nil {
		return nil, err
	}
	_, addresses, err := contactPoints(nodes, cmp.Or(b.Datacenter, g.Datacenter))
	if err != nil {
		return nil, err
	}

	c := &BundleConnection{Gateway: g.Name != "", GatewayHost: g.Host, Port: addresses[0].Port}
	for _, a := range addresses {
		c.ContactPoints = append(c.ContactPoints, a.Host)
	}
	return c, nil
}
