package audit

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// Origin returns the first line of a system's checkpoints.
func Origin(systemID string) string { return "csm/" + systemID + "/audit" }

// Sealer is the leader's part: it brings all events into the tree.
type Sealer struct {
	Store  *state.Store
	Log    state.Log
	Origin string
}

// Seal grows the tree until a checkpoint covers every event that it found. On an idle system it proposes nothing.
func (s Sealer) Seal(ctx context.Context) error {
	p, err := state.Read(ctx, s.Store, ReadProgress)
	for target := p.Next; err == nil && p.Checkpointed < target; {
		if _, err := s.Log.Propose(ctx, state.Proposal{Command: &clusterv1.GrowAuditTree{Origin: s.Origin}, Actor: "system"}); err != nil {
			return err
		}
		p, err = state.Read(ctx, s.Store, ReadProgress)
	}
	return err
}
