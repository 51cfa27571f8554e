package registry

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// This file holds the queries and commands about a ring. Package ring stores what the members report.

// Health returns the health of a cluster's ring from this controller's state.
func (f *Fleet) Health(ctx context.Context, cluster string) (ring.RingHealth, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (ring.RingHealth, error) {
		if err := requireCluster(ctx, q, cluster); err != nil {
			return ring.RingHealth{}, err
		}
		h, err := ring.Health(ctx, q, cluster)
		if err != nil {
			return h, err
		}

		departed, err := ring.Departed(ctx, q, cluster)
		h.Members = slices.DeleteFunc(h.Members, func(m ring.MemberHealth) bool { return departed[m.Node] })
		return h, err
	})
}

// Members returns the members of a cluster's ring, including those without an agent.
func (f *Fleet) Members(ctx context.Context, cluster string) (ring.Membership, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (ring.Membership, error) { return ring.Of(ctx, q, cluster) })
}

func requireCluster(ctx context.Context, q state.Querier, cluster string) error {
	held, err := hasCluster(ctx, q, cluster)
	if err == nil && !held {
		err = fleetdb.NoCluster(cluster)
	}
	return err
}

// Clients returns the clients seen in a cluster from this controller's state.
func (f *Fleet) Clients(ctx context.Context, cluster string) (ring.SeenClients, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (ring.SeenClients, error) {
		if err := requireCluster(ctx, q, cluster); err != nil {
			return ring.SeenClients{}, err
		}
		seen, err := ring.Clients(ctx, q, cluster)
		if err != nil {
			return seen, err
		}

		departed, err := ring.Departed(ctx, q, cluster)
		seen.Looks = slices.DeleteFunc(slices.Clone(seen.Looks), func(l ring.Look) bool { return departed[l.Node] })
		return seen, err
	})
}

// AskHealth asks every agent of a cluster to check its ring now, and returns the request's number. Answers to this
// request or a later one carry at least that number.
func AskHealth(a *state.Apply, cluster string) (seq uint64, err error) {
	if err := fleetdb.ScopeExists(a, cluster); err != nil {
		return 0, err
	}
	seq, err = ring.RequestHealth(a, cluster)
	fleetdb.SignalTarget(a, cluster)
	return seq, err
}

// AskHealth calls the function AskHealth through the replicated log.
func (f *Fleet) AskHealth(ctx context.Context, cluster, actor string) (seq uint64, err error) {
	r, err := state.ReplyAs[*clusterv1.AskedHealth](f.propose(ctx, cluster, actor, "", &clusterv1.AskHealth{Cluster: cluster}))
	return r.GetLook(), err
}

func applyAskHealth(a *state.Apply, c *clusterv1.AskHealth) (*clusterv1.AskedHealth, error) {
	seq, err := AskHealth(a, c.Cluster)
	return &clusterv1.AskedHealth{Look: seq}, err
}

// HasRingView reports whether the state has the ring view that a report names.
func (f *Fleet) HasRingView(ctx context.Context, c *clusterv1.AgentReported) (bool, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (bool, error) { return ring.HasView(ctx, q, c) })
}

// withoutKnownRing omits the ring view from a report if the state already has it.
func (f *Fleet) withoutKnownRing(ctx context.Context, c *clusterv1.AgentReported) (*clusterv1.AgentReported, error) {
	if len(c.Ring) == 0 {
		return c, nil
	}
	held, err := f.HasRingView(ctx, c)
	if err != nil || !held {
		return c, err
	}
	c = proto.CloneOf(c)
	c.Ring = nil
	return c, nil
}
