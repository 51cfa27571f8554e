package fleetapi

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Node is one Cassandra node.
type Node struct {
	registry.Node
	ETag   string            `json:"etag"`
	Labels map[string]string `json:"labels,omitempty"`
	// Rollout is the node's active rollout. It is set only when a single node is read.
	Rollout *rollout.Part `json:"rollout,omitempty"`
	// Rotation is the active rotation of the node's ring.
	Rotation *rotation.RotationPart `json:"rotation,omitempty"`
	OwnWhy   string                 `json:"ownWhy,omitempty" doc:"why, without the rollout and the rotation; only for a single node"`
}

func nodeOf(n registry.Node) Node { return Node{Node: n, ETag: FrozenETag(n.Revision, n.Frozen)} }

// NodePath is the path of a node.
type NodePath struct {
	rest.ClusterPath
	Node string `path:"node" maxLength:"63"`
}

func (p NodePath) name() string { return resource.Node(p.Tenant, p.Cluster, p.Node) }

// Renewal is the response to a renewal request. Each store with a lower installed generation moves when its turn comes.
type Renewal struct {
	Node       Node   `json:"node"`
	Generation uint64 `json:"generation" doc:"the renewal is done when each store has it installed and proven"`
}

// RenewBody is the request to renew a node's certificates.
type RenewBody struct {
	Store  string `json:"store,omitempty" maxLength:"63" doc:"all stores of the node when empty"`
	Reason string `json:"reason,omitempty" maxLength:"1024"`
}

// CycleLinksBody asks a node to close its old connections.
type CycleLinksBody struct {
	Reason string `json:"reason,omitempty" maxLength:"1024"`
}

// NamesBody holds the names for a node's certificates.
type NamesBody struct {
	DNS []string `json:"dns,omitempty" maxItems:"64"`
	IPs []string `json:"ips,omitempty" maxItems:"64"`
}

func (s *api) nodes() {
	s.Kind("nodes", func(ctx context.Context, name string) (any, error) {
		n, err := s.Fleet.GetNode(ctx, name)
		return nodeOf(n), err
	})
	tags := []string{"nodes"}
	const base = "/v1/tenants/{tenant}/clusters/{cluster}/nodes"
	rest.Handle(s.API, s.Watchable(rest.Filtered(huma.Operation{OperationID: "listNodes", Method: http.MethodGet,
		Path: base, Tags: tags, Summary: "List nodes; use - as the cluster for all clusters"})), "node:list",
		func(ctx context.Context, in *struct {
			rest.ClusterPath
			rest.List
		}) (*rest.PageOutput[Node], error) {
			if err := rest.PlainList(in.List, "nodes"); err != nil {
				return nil, err
			}
			return s.listNodes(ctx, in.ClusterPath.Name(), in.List)
		})
	rest.Handle(s.API, huma.Operation{OperationID: "getNode", Method: http.MethodGet, Path: base + "/{node}", Tags: tags,
		Summary: "Get a node: its agent, Cassandra, keystores, current change, and what it waits for"}, "node:get",
		func(ctx context.Context, in *struct {
			NodePath
			rest.Read
		}) (*rest.One[Node], error) {
			return s.oneNode(ctx, in.name())
		})
	s.nodeCertificates(base, tags)
	s.nodeVerb("suspendNode", "suspend", "Suspend a node's agent until it is resumed; files on the node stay", s.Fleet.Suspend)
	s.resumeNode()
	s.nodeTokens()
	s.forgetRoutes()
	s.removeNode()
	s.nodeFreeze("freezeNode", "freeze", "Stop all changes on a node", func(ctx context.Context, node string, w rest.Why) error {
		return s.Fleet.Freeze(ctx, node, w.Reason, w.Until, rest.Actor(ctx))
	})
	s.nodeFreeze("unfreezeNode", "unfreeze", "Lift the freeze of a node; freezes above it stay",
		func(ctx context.Context, node string, w rest.Why) error {
			return s.Fleet.Unfreeze(ctx, node, w.Reason, rest.Actor(ctx))
		})
	s.moves()
}

// nodeCertificates registers the routes that change what a node serves.
func (s *api) nodeCertificates(base string, tags []string) {
	rest.Handle(s.API, huma.Operation{OperationID: "renewNode", Method: http.MethodPost, Path: base + "/{node}:renew",
		Tags: tags, DefaultStatus: http.StatusAccepted,
		Summary: "Request new certificates for a node; it renews them when its turn comes"}, "node:renew",
		func(ctx context.Context, in *struct {
			NodePath
			rest.Created
			Body RenewBody
		}) (*rest.Body[Renewal], error) {
			n, err := s.Fleet.GetNode(ctx, in.name())
			if err != nil {
				return nil, err
			}
			g, err := s.Fleet.RequestRenewal(ctx, in.name(), in.Body.Store, in.Body.Reason, rest.Actor(ctx))
			if errors.Is(err, state.ErrTried) {
				return &rest.Body[Renewal]{Body: Renewal{Node: nodeOf(n), Generation: n.Generation}}, nil
			}
			if err != nil {
				return nil, err
			}
			warnOfDelay(ctx, n)
			n, err = s.Fleet.GetNode(ctx, in.name())
			return &rest.Body[Renewal]{Body: Renewal{Node: nodeOf(n), Generation: g}}, err
		})
	rest.Handle(s.API, huma.Operation{OperationID: "cycleNodeLinks", Method: http.MethodPost,
		Path: base + "/{node}:cycleLinks", Tags: tags, DefaultStatus: http.StatusAccepted,
		Summary:     "Close internode connections of a node that still use pre-reload certificates",
		Description: "The node closes connections to one peer at a time, never while Cassandra streams, and waits until the peer has reconnected. Only one node of a cluster does this at a time. It has finished when links.cycled of the node has reached the generation."},
		"node:cycleLinks",
		func(ctx context.Context, in *struct {
			NodePath
			rest.Created
			Body CycleLinksBody
		}) (*rest.Body[Renewal], error) {
			g, err := s.Fleet.CycleLinks(ctx, in.name(), in.Body.Reason, rest.Actor(ctx))
			if errors.Is(err, state.ErrTried) {
				n, err := s.Fleet.GetNode(ctx, in.name())
				return &rest.Body[Renewal]{Body: Renewal{Node: nodeOf(n), Generation: n.Generation}}, err
			}
			if err != nil {
				return nil, err
			}
			n, err := s.Fleet.GetNode(ctx, in.name())
			return &rest.Body[Renewal]{Body: Renewal{Node: nodeOf(n), Generation: g}}, err
		})
	rest.Handle(s.API, huma.Operation{OperationID: "setNodeNames", Method: http.MethodPost, Path: base + "/{node}:setNames", Tags: tags,
		Summary:     "Set the names in a node's certificates",
		Description: "The names apply to the next certificate; use :renew to get it now."}, "node:setNames",
		func(ctx context.Context, in *struct {
			NodePath
			rest.Created
			Body NamesBody
		}) (*rest.One[Node], error) {
			names := nodenames.Names{DNS: in.Body.DNS, IPs: in.Body.IPs}
			if err := rest.Effect(s.Fleet.SetNames(ctx, in.name(), names, rest.Actor(ctx))); err != nil {
				return nil, err
			}
			return s.oneNode(ctx, in.name())
		})
}

func (s *api) nodeVerb(id, verb, summary string, do func(ctx context.Context, node, reason, actor string) error) {
	rest.Handle(s.API, huma.Operation{OperationID: id, Method: http.MethodPost,
		Path: "/v1/tenants/{tenant}/clusters/{cluster}/nodes/{node}:" + verb, Tags: []string{"nodes"}, Summary: summary}, "node:"+verb,
		func(ctx context.Context, in *struct {
			NodePath
			rest.Created
			Body rest.ReasonBody
		}) (*rest.One[Node], error) {
			if err := rest.Effect(do(ctx, in.name(), in.Body.Reason, rest.Actor(ctx))); err != nil {
				return nil, err
			}
			return s.oneNode(ctx, in.name())
		})
}

func (s *api) nodeFreeze(id, verb, summary string, do func(ctx context.Context, node string, w rest.Why) error) {
	rest.Handle(s.API, huma.Operation{OperationID: id, Method: http.MethodPost,
		Path: "/v1/tenants/{tenant}/clusters/{cluster}/nodes/{node}:" + verb, Tags: []string{"nodes"}, Summary: summary}, "node:"+verb,
		func(ctx context.Context, in *struct {
			NodePath
			rest.Created
			Body rest.Why
		}) (*rest.One[Node], error) {
			if err := rest.Effect(do(ctx, in.name(), in.Body)); err != nil {
				return nil, err
			}
			return s.oneNode(ctx, in.name())
		})
}

func (s *api) oneNode(ctx context.Context, name string) (*rest.One[Node], error) {
	n, err := s.Fleet.GetNode(ctx, name)
	out := nodeOf(n)
	if err == nil {
		err = s.addRolloutAndRotation(ctx, &out)
	}
	return &rest.One[Node]{ETag: out.ETag, Body: out}, err
}

// Move is a claim with its outcome and proofs.
type Move = registry.Move

func (s *api) moves() {
	rest.Handle(s.API, huma.Operation{OperationID: "listMoves", Method: http.MethodGet,
		Path: "/v1/tenants/{tenant}/clusters/{cluster}/nodes/{node}/moves", Tags: []string{"nodes"},
		Summary: "List the certificate changes of a node, newest first, with their verifications"}, "node:get",
		func(ctx context.Context, in *struct {
			NodePath
			rest.List
		}) (*rest.PageOutput[Move], error) {
			if err := rest.PlainList(in.List, "moves"); err != nil {
				return nil, err
			}
			return rest.Paged(ctx, s.API, in.List, func(m registry.Move) Move { return m }, func(token string) ([]registry.Move, string, error) {
				return s.Fleet.ListMoves(ctx, in.name(), registry.Page{Size: in.Size(), Token: token})
			})
		})
	rest.Handle(s.API, huma.Operation{OperationID: "listProofs", Method: http.MethodGet,
		Path: "/v1/tenants/{tenant}/clusters/{cluster}/nodes/{node}/proofs", Tags: []string{"nodes"},
		Summary: "List how neighbours proved the node's ports, newest change first; pageSize counts changes"}, "node:get",
		func(ctx context.Context, in *struct {
			NodePath
			rest.List
		}) (*rest.PageOutput[registry.Proof], error) {
			if err := rest.PlainList(in.List, "proofs"); err != nil {
				return nil, err
			}
			return rest.Paged(ctx, s.API, in.List, func(p registry.Proof) registry.Proof { return p },
				func(token string) ([]registry.Proof, string, error) {
					moves, next, err := s.Fleet.ListMoves(ctx, in.name(), registry.Page{Size: in.Size(), Token: token})
					var out []registry.Proof
					for _, m := range moves {
						out = append(out, m.Proofs...)
					}
					return out, next, err
				})
		})
}

// addRolloutAndRotation adds the node's status in its active rollout and rotation.
func (s *api) addRolloutAndRotation(ctx context.Context, n *Node) (err error) {
	n.OwnWhy = n.Why
	if n.Rollout, err = s.Rollouts.PartOf(ctx, n.Cluster, n.Name); err != nil {
		return err
	}
	if p := n.Rollout; p != nil {
		n.Why += "; rollout " + resource.Last(p.Rollout) + " (" + p.State + "), wave " + p.Wave + ": " + p.Phase
		for _, r := range p.Awaits {
			switch {
			case r.Obstacle != "" && r.Node == n.Name: // already in the node's own Why
			case r.Obstacle != "" || r.Code == rollout.Halted || r.Code == rollout.Paused:
				n.Why += "; " + r.Message + "; " + r.Remedy
			default:
				n.Why += "; " + r.Message
			}
		}
	}
	if n.Rotation, err = s.Rotations.PartOf(ctx, n.Cluster, n.Name); err != nil || n.Rotation == nil {
		return err
	}
	p := n.Rotation
	n.Why += "; rotation " + resource.Last(p.Rotation) + " (" + p.State + "), phase " + string(p.Phase)
	for _, r := range p.Reasons {
		if r.Code == "waves" && n.Rollout != nil {
			continue // already reported for the rollout
		}
		n.Why += "; " + strings.TrimSpace(r.Node+" "+r.Message)
	}
	return nil
}

// warnOfDelay says why a requested renewal does not begin now.
func warnOfDelay(ctx context.Context, n registry.Node) {
	switch {
	case n.Frozen != nil:
		rest.AddWarning(ctx, "the renewal waits until the freeze of "+resource.Short(n.Frozen.Scope)+" is lifted")
	case !n.Agent.Connected && !n.Agent.Pushed:
		rest.AddWarning(ctx, "the renewal waits until the node's agent connects")
	}
}
