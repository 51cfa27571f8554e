package fleet

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// What people and other packages ask of a ring; package ring holds what its members say.

// Health says how a cluster's ring is, from this controller's state.
func (f *Fleet) Health(ctx context.Context, cluster string) (ring.RingHealth, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (ring.RingHealth, error) {
		if err := clusterIs(ctx, q, cluster); err != nil {
			return ring.RingHealth{}, err
		}
		return ring.Health(ctx, q, cluster)
	})
}

func clusterIs(ctx context.Context, q state.Querier, cluster string) error {
	held, err := hasCluster(ctx, q, cluster)
	if err == nil && !held {
		err = NoCluster(cluster)
	}
	return err
}

// Clients reads them from this controller's state.
func (f *Fleet) Clients(ctx context.Context, cluster string) (ring.SeenClients, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (ring.SeenClients, error) {
		if err := clusterIs(ctx, q, cluster); err != nil {
			return ring.SeenClients{}, err
		}
		return ring.Clients(ctx, q, cluster)
	})
}

// AskHealth has every agent of a cluster look at its ring now. An answer to this question, or a newer one, carries at least
// the number that is returned.
func AskHealth(a *state.Apply, cluster string) (look uint64, err error) {
	if err := scopeExists(a, cluster); err != nil {
		return 0, err
	}
	look, err = ring.Ask(a, cluster)
	signalTarget(a, cluster)
	return look, err
}

// AskHealth asks as the function of this name does, by a command of its own.
func (f *Fleet) AskHealth(ctx context.Context, cluster, actor string) (look uint64, err error) {
	r, err := state.ReplyAs[*clusterv1.AskedHealth](f.propose(ctx, cluster, actor, "", &clusterv1.AskHealth{Cluster: cluster}))
	return r.GetLook(), err
}

func applyAskHealth(a *state.Apply, c *clusterv1.AskHealth) (*clusterv1.AskedHealth, error) {
	look, err := AskHealth(a, c.Cluster)
	return &clusterv1.AskedHealth{Look: look}, err
}

// withoutKnownRing leaves the body of a view out that the state holds.
func (f *Fleet) withoutKnownRing(ctx context.Context, c *clusterv1.AgentReported) (*clusterv1.AgentReported, error) {
	if len(c.Ring) == 0 {
		return c, nil
	}
	held, err := state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (bool, error) { return ring.Held(ctx, q, c) })
	if err != nil || !held {
		return c, err
	}
	c = proto.CloneOf(c)
	c.Ring = nil
	return c, nil
}

// reporter is the node for those who write down what its agent says of the ring.
func (n nodeRow) reporter() ring.Reporter {
	return ring.Reporter{Node: n.name, Cluster: n.cluster, Incarnation: n.incarnation}
}
