package gatewayapi

import (
	"context"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/gateway"
	"github.com/cassandra-security-manager/csm/controller/apps/gateway/proxy"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	stateReady        = "ready"
	stateNeedsRollout = "needsRollout"
	stateNoNodes      = "noNodes"
)

// Gateway is the address under which Secure Connect Bundles reach a ring.
type Gateway struct {
	Name         string                `json:"name" example:"tenants/default/clusters/prod-eu/gateways/main"`
	Host         string                `json:"host" example:"cql.example.com"`
	MetadataPort int                   `json:"metadataPort" example:"29080"`
	CQLPort      int                   `json:"cqlPort" example:"29042"`
	Datacenter   string                `json:"datacenter" example:"dc1" doc:"the data centre that drivers treat as local"`
	State        string                `json:"state" enum:"ready,needsRollout,noNodes" doc:"of the ring; it does not say whether a process runs"`
	Problem      string                `json:"problem,omitempty" doc:"why the state is not ready"`
	Remedy       string                `json:"remedy,omitempty"`
	Command      *health.RemedyCommand `json:"command,omitempty" doc:"the command of the remedy, if it has one"`
	Nodes        []GatewayNode         `json:"nodes"`
	CreateTime   time.Time             `json:"createTime"`
}

// GatewayNode is a node as a gateway sees it.
type GatewayNode struct {
	Node       string `json:"node" example:"tenants/default/clusters/prod-eu/nodes/n1"`
	HostID     string `json:"hostId,omitempty" example:"0b9a1c1e-5d0c-4f0e-9a55-3c1f2f6f7a10"`
	Address    string `json:"address,omitempty" example:"10.0.0.1:9042"`
	Datacenter string `json:"datacenter,omitempty" example:"dc1"`
	Running    bool   `json:"running"`
	HasName    bool   `json:"hasName" doc:"its certificate comes from CSM and carries the gateway's host"`
	Excluded   string `json:"excluded,omitempty" doc:"why the gateway does not route to it"`
}

func (s *service) readRing(ctx context.Context, cluster string) (gateway.Ring, error) {
	return state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (gateway.Ring, error) {
		return gateway.ReadRing(ctx, q, cluster)
	})
}

func (s *service) describe(ctx context.Context, g gateway.Gateway) (Gateway, error) {
	ring, err := s.readRing(ctx, g.Cluster)
	if err != nil {
		return Gateway{}, err
	}
	v := Gateway{Name: g.Name, Host: g.Host, MetadataPort: g.MetadataPort, CQLPort: g.CQLPort, Datacenter: ring.LocalDatacenter(g),
		Nodes: []GatewayNode{}, CreateTime: g.CreateTime}
	for _, n := range ring.Nodes {
		hasName, err := s.names.Carries(ctx, n, g)
		if err != nil {
			return Gateway{}, err
		}
		v.Nodes = append(v.Nodes, GatewayNode{Node: n.Name, HostID: n.HostID, Address: n.Address(), Datacenter: n.Datacenter,
			Running: n.Running, HasName: hasName, Excluded: n.Excluded})
	}
	v.State, v.Problem, v.Remedy, v.Command = judge(v)
	return v, nil
}

// Problem returns a function that says why drivers cannot use a gateway's ring, and what to do. That text is empty if they can.
func Problem(env feature.Env, l ledger.Ledger) func(context.Context, gateway.Gateway) (string, error) {
	s := &service{Env: env, names: gateway.NameChecker{Ledger: l}}
	return func(ctx context.Context, g gateway.Gateway) (string, error) {
		v, err := s.describe(ctx, g)
		if err != nil || v.State == stateReady {
			return "", err
		}
		return fmt.Sprintf("the gateway %s is not ready: %s; %s", gateway.ShortName(g.Name), v.Problem, v.Remedy), nil
	}
}

func judge(g Gateway) (state, problem, remedy string, command *health.RemedyCommand) {
	var routed, local, running, unnamed int
	for _, n := range g.Nodes {
		if n.Excluded != "" {
			continue
		}
		routed++
		if n.Datacenter == g.Datacenter {
			local++
			if n.Running {
				running++
			}
		}
		if !n.HasName {
			unnamed++
		}
	}
	switch {
	case local == 0:
		line := "csm gateway get " + gateway.ShortName(g.Name)
		return stateNoNodes, proxy.ErrNoRoute.Error(),
			"enrol the nodes; `" + line + "` says why an enrolled one has no route", health.OpenCluster.Command(g.Name, line)
	case unnamed > 0:
		line := "csm rollout plan -c " + resource.Segment(g.Name, "clusters")
		return stateNeedsRollout,
			fmt.Sprintf("the certificates of %d of %d nodes lack the name %s, so drivers refuse these nodes", unnamed, routed, g.Host),
			"renew them: `" + line + "`", health.StartRollout.Command(g.Name, line)
	case running == 0:
		return stateNoNodes, proxy.ErrNoNodeRuns.Error(), "start Cassandra", nil
	}
	return stateReady, "", "", nil
}
