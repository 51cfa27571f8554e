package fleetapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// Clients lists the CQL clients seen in a cluster.
type Clients struct {
	Name string `json:"name"`
	ring.SeenClients
}

// RingHealth is the health of a cluster's ring, and what blocks changes to each node.
type RingHealth struct {
	Name string `json:"name"`
	ring.RingHealth
	// Held has an entry for each enrolled node that must not be changed now.
	Held []Held `json:"held"`
}

// Held is a node that must not be changed now, with the reasons.
type Held struct {
	Node    string              `json:"node"`
	Reasons []ring.HealthReason `json:"reasons"`
}

// Asked identifies a health request to the agents of a cluster.
type Asked struct {
	HealthSeq uint64 `json:"look" doc:"answers to this question carry at least this number"`
}

func (s *api) healthRoutes() {
	tags := []string{"clusters"}
	rest.Handle(s.API, huma.Operation{OperationID: "listClusterClients", Method: http.MethodGet,
		Path: "/v1/tenants/{tenant}/clusters/{cluster}/clients", Tags: tags,
		Summary:     "List the CQL clients of the cluster in the last 30 days",
		Description: "The agents read system_views.clients; `looks` shows for each node when it did so last, or why it failed."},
		"cluster:listClients",
		func(ctx context.Context, in *struct {
			rest.ClusterPath
			rest.Read
		}) (*rest.Body[Clients], error) {
			c, err := s.Fleet.Clients(ctx, in.Name())
			return &rest.Body[Clients]{Body: Clients{Name: in.Name(), SeenClients: c}}, err
		})
	rest.Handle(s.API, huma.Operation{OperationID: "checkClusterHealth", Method: http.MethodGet,
		Path: "/v1/tenants/{tenant}/clusters/{cluster}:checkHealth", Tags: tags,
		Summary:     "Show ring health as its members report it",
		Description: "Shows for each member what the others report: its gossip state, and whether its ranges can be read at each quorum. It uses the last reports of the agents."},
		"cluster:checkHealth",
		func(ctx context.Context, in *struct {
			rest.ClusterPath
			rest.Read
		}) (*rest.Body[RingHealth], error) {
			h, err := s.Fleet.Health(ctx, in.Name())
			out := RingHealth{Name: in.Name(), RingHealth: h, Held: []Held{}}
			weighed := h.Weigh(ring.Need{HealthSeq: h.HealthSeq, NoRepairs: true}) // scripts ask this before restarts of their own
			for _, m := range h.Members {
				if why := weighed.Holds(m.Node); m.Node != "" && len(why) > 0 {
					for i, x := range why {
						why[i].Text = x.Cause.Message()
					}
					out.Held = append(out.Held, Held{m.Node, why})
				}
			}
			return &rest.Body[RingHealth]{Body: out}, err
		})
	rest.Handle(s.API, huma.Operation{OperationID: "askClusterHealth", Method: http.MethodPost,
		Path: "/v1/tenants/{tenant}/clusters/{cluster}:askHealth", Tags: tags,
		Summary: "Let every agent of the cluster check its ring and clients now"}, "cluster:askHealth",
		func(ctx context.Context, in *struct {
			rest.ClusterPath
			rest.Created
		}) (*rest.Body[Asked], error) {
			if _, err := s.Fleet.GetCluster(ctx, in.Name()); err != nil {
				return &rest.Body[Asked]{}, err
			}
			seq, err := s.Fleet.AskHealth(ctx, in.Name(), rest.Actor(ctx))
			return &rest.Body[Asked]{Body: Asked{seq}}, err
		})
}
