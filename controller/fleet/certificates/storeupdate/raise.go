package storeupdate

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// RaiseTargets gives every node's target a new generation without changing its content. A restore needs this: the
// restored state is older than the agents' targets, and an agent refuses a generation below the highest it has seen.
func RaiseTargets(ctx context.Context, log state.Log, actor, reason string) error {
	_, err := log.Propose(ctx, state.Proposal{Command: &clusterv1.RaiseTargets{}, Actor: actor, Reason: reason})
	return err
}

// ApplyRaiseTargets is the handler of RaiseTargets.
func ApplyRaiseTargets(a *state.Apply, _ *clusterv1.RaiseTargets) (*clusterv1.Empty, error) {
	_, err := a.Exec(`UPDATE clusters SET changed = ?`, a.Index)
	return &clusterv1.Empty{}, err
}
