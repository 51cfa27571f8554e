package fleetapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/removal"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ledger/lookup"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// RemoveBody is the request to remove a node.
type RemoveBody struct {
	rest.ReasonBody
	Stolen bool `json:"stolen,omitempty" doc:"its disk or keys may be in other hands: revoke its certificates and join tokens, and replace the peer CA at once"`
}

func (s *api) removeNode() {
	rest.Handle(s.API, huma.Operation{OperationID: "removeNode", Method: http.MethodPost,
		Path: "/v1/tenants/{tenant}/clusters/{cluster}/nodes/{node}:remove", Tags: []string{"nodes"},
		Summary:     "Remove a node, and end its access to the cluster",
		Description: "Files on the node stay. It can only join again with a rejoin token. Repeating the request is safe."}, "node:remove",
		func(ctx context.Context, in *struct {
			NodePath
			rest.Created
			Body RemoveBody
		}) (*rest.One[Node], error) {
			// The identity ends first, so that it gets no certificate after the others are revoked.
			err := s.Fleet.Revoke(ctx, in.name(), in.Body.Reason, rest.Actor(ctx))
			if err == nil && in.Body.Stolen {
				err = s.revokeStolen(ctx, in.name())
			}
			if err := rest.Effect(err); err != nil {
				return nil, err
			}
			return s.oneNode(ctx, in.name())
		})
}

// revokeStolen revokes what a node's disk holds beside its agent's identity.
func (s *api) revokeStolen(ctx context.Context, node string) error {
	tenant := resource.Segment(node, "tenants")
	leaves, err := state.Read(ctx, s.Env.Store, func(ctx context.Context, q state.Querier) ([]lookup.NodeLeaf, error) {
		return lookup.LeavesOfNode(ctx, q, node, s.Env.Clock.Now())
	})
	if err != nil {
		return fmt.Errorf("read the certificates of %s: %w", node, err)
	}

	var names []string
	for _, l := range leaves {
		names = append(names, ledger.Name(tenant, l.SHA256))
	}
	_, err = s.Issuance.RevokeAll(ctx, tenant, names, ledger.KeyCompromise, rest.Actor(ctx))
	return errors.Join(err, s.Joining.RevokeTokensOf(ctx, node, rest.Actor(ctx)))
}

func (s *api) describeRemove(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	n, err := s.Fleet.GetNode(ctx, c.Name)
	if err != nil {
		return err
	}

	if !rest.BodyOf[RemoveBody](c).Stolen {
		p.Version, p.Action = planVersion(n), ""
		p.Add("its agent is refused from now on; the node can only return with `csm node rejoin`")
		return s.describeEnd(ctx, n, removal.Removed, p)
	}

	// A thief with the agent's identity can change the node's state, and so could keep a plan of that version outdated.
	p.Version = fmt.Sprint("stolen ", n.UID)
	p.Add("its agent's identity, its certificates and its join tokens are revoked now; a host that is still yours must join again")
	if err := s.describeEnd(ctx, n, removal.Stolen, p); err != nil {
		return err
	}
	p.Add("its CQL certificate can still pose as a node to clients; only a new root ends that: `csm rotation plan -c %s --to NEW-CA --emergency`",
		resource.Last(n.Cluster))
	return nil
}

// describeEnd adds what follows by itself when the access of a node ends.
func (s *api) describeEnd(ctx context.Context, n registry.Node, cause removal.Cause, p *plan.Plan) error {
	if !s.Env.Store.InForce(state.Release13) {
		p.Add("Cassandra accepts its certificates and the agents' password until you run `csm system finalize-upgrade --reason ...`")
		return nil
	}

	p.Add("the agents get a new CQL password, and the bundle that Medusa has on this node is revoked")
	lines, err := s.Rotations.DescribeEnd(ctx, n.Name, n.Incarnation, cause)
	p.Effects = append(p.Effects, lines...)
	return err
}

// refuseStolenIdentity keeps a suspended agent out if a key from its disk is known to be stolen. The identity lay beside that key.
func (s *api) refuseStolenIdentity(ctx context.Context, node string) error {
	n, err := s.Fleet.GetNode(ctx, node)
	if err != nil || n.State != fleetdb.Suspended {
		return err
	}

	thefts, err := state.Read(ctx, s.Env.Store, func(ctx context.Context, q state.Querier) ([]lookup.Theft, error) {
		return lookup.Thefts(ctx, q, n.Cluster, s.Env.Clock.Now())
	})
	for _, t := range thefts {
		if t.Node == node && t.Incarnation == n.Incarnation && !t.Time.Before(n.Agent.Joined) {
			return fault.New(fault.Refused, "node-stolen", "a key of %s was revoked as stolen, so its agent's identity may be stolen too", resource.Short(node)).
				Do("give the host a new identity: `csm node remove %s --stolen --reason ...`", resource.Short(node))
		}
	}
	return err
}

// recordThefts makes the secrets that a cluster's nodes share change after a revocation, whichever route has made it.
func (d Deps) recordThefts(ctx context.Context) error {
	thefts, err := state.Read(ctx, d.Env.Store, func(ctx context.Context, q state.Querier) ([]removal.End, error) {
		return removal.UnrecordedThefts(ctx, q, d.Env.Clock.Now())
	})
	for _, t := range thefts {
		err = errors.Join(err, d.Fleet.RecordTheft(ctx, t))
	}
	return err
}
