package gatewayapi

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/apps/gateway"
	"github.com/cassandra-security-manager/csm/controller/apps/gateway/proxy"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// GatewayPath is the path of a gateway.
type GatewayPath struct {
	rest.ClusterPath
	Gateway string `path:"gateway" maxLength:"63" example:"main"`
}

func (p GatewayPath) name() string { return gateway.Name(p.Name(), p.Gateway) }

// GatewayKey asks for a certificate of the metadata service.
type GatewayKey struct {
	CSR []byte `json:"csr" maxLength:"22000" doc:"PKCS#10 in DER, without names"`
}

type (
	listRequest struct {
		rest.ClusterPath
		rest.List
	}
	createRequest struct {
		rest.ClusterPath
		rest.Created
		Body NewGateway
	}
	getRequest struct {
		GatewayPath
		rest.Read
	}
	deleteRequest struct {
		GatewayPath
		rest.Created
	}
	certifyRequest struct {
		GatewayPath
		rest.Created
		Body GatewayKey
	}
)

const (
	gatewaysPath = "/v1/tenants/{tenant}/clusters/{cluster}/gateways"
	gatewayPath  = gatewaysPath + "/{gateway}"
)

func operation(id, method, path, summary string) huma.Operation {
	return huma.Operation{OperationID: id, Method: method, Path: path, Summary: summary, Tags: []string{"gateways"}}
}

func (s *service) register(a *rest.API) {
	rest.Handle(a, rest.Filtered(operation("listGateways", http.MethodGet, gatewaysPath, "List gateways")), "gateway:list",
		func(ctx context.Context, in *listRequest) (*rest.PageOutput[Gateway], error) {
			return s.list(ctx, a, in)
		})
	rest.Handle(a, operation("getGateway", http.MethodGet, gatewayPath, "Get a gateway with the route to each node"), "gateway:get",
		func(ctx context.Context, in *getRequest) (*rest.Body[Gateway], error) { return s.get(ctx, in.name()) })

	op := operation("createGateway", http.MethodPost, gatewaysPath, "Create a gateway")
	op.DefaultStatus = http.StatusCreated
	rest.Handle(a, op, "gateway:create", s.create)

	rest.Handle(a, operation("deleteGateway", http.MethodDelete, gatewayPath, "Delete a gateway"), "gateway:delete",
		func(ctx context.Context, in *deleteRequest) (*struct{}, error) {
			_, err := s.Log.Propose(ctx, state.Proposal{Actor: rest.Actor(ctx), Tenant: in.Tenant,
				Command: &clusterv1.DeleteGateway{Name: in.name()}})
			return nil, err
		})
	a.Dangerous(rest.Danger{Effects: []string{"its processes close all connections within seconds",
		"bundles that name this gateway stop working"}}, "deleteGateway")

	rest.Handle(a, operation("getGatewayRoutes", http.MethodGet, gatewayPath+"/routes", "Get the routing table of a gateway process"),
		"gateway:serve", func(ctx context.Context, in *getRequest) (*rest.Body[proxy.RoutingTable], error) {
			t, err := s.routingTable(ctx, in.name())
			return &rest.Body[proxy.RoutingTable]{Body: t}, err
		})
	rest.Handle(a, operation("certifyGateway", http.MethodPost, gatewayPath+":certify", "Issue the certificate of a gateway process"),
		"gateway:serve", func(ctx context.Context, in *certifyRequest) (*rest.Body[proxy.MetadataCertificate], error) {
			c, err := s.certify(ctx, in.name(), in.Body.CSR, rest.Actor(ctx))
			return &rest.Body[proxy.MetadataCertificate]{Body: c}, err
		})
}

func (s *service) get(ctx context.Context, name string) (*rest.Body[Gateway], error) {
	g, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (gateway.Gateway, error) {
		return gateway.Get(ctx, q, name)
	})
	if err != nil {
		return nil, err
	}
	v, err := s.describe(ctx, g)
	return &rest.Body[Gateway]{Body: v}, err
}

func (s *service) list(ctx context.Context, a *rest.API, in *listRequest) (*rest.PageOutput[Gateway], error) {
	if err := rest.PlainList(in.List, "gateways"); err != nil {
		return nil, err
	}
	all, err := state.Read(ctx, s.Store, gateway.All)
	all = slices.DeleteFunc(all, func(g gateway.Gateway) bool { return !rest.Selects(in.Name(), g.Name) })
	var describeErr error
	page, err := rest.Listed(ctx, a, in.List, all, err, func(g gateway.Gateway) Gateway {
		v, err := s.describe(ctx, g)
		describeErr = cmp.Or(describeErr, err)
		return v
	}, func(g gateway.Gateway) string { return g.Name })
	return page, cmp.Or(err, describeErr)
}
