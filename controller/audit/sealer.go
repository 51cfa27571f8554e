package audit

import (
	"context"
	"time"

	"github.com/jonboulle/clockwork"
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// convertRows is how many rows of earlier releases one command converts.
const convertRows = 256

// Origin returns the first line of a system's checkpoints.
func Origin(systemID string) string { return "csm/" + systemID + "/audit" }

// Sealer is the leader's part: it brings all events into the tree.
type Sealer struct {
	Store  *state.Store
	Log    state.Log
	Clock  clockwork.Clock
	Origin string
}

// Seal converts the rows of earlier releases, and then grows the tree until a checkpoint covers every event that it
// found. On an idle system it proposes nothing.
func (s Sealer) Seal(ctx context.Context) error {
	p, err := state.Read(ctx, s.Store, ReadProgress)
	for target := p.Next; err == nil && p.InForce && (p.Converting || p.Checkpointed < target); {
		var c proto.Message = &clusterv1.GrowAuditTree{Origin: s.Origin}
		if p.Converting {
			c = &clusterv1.ConvertAuditRows{Rows: convertRows}
		}
		began := s.Clock.Now()
		if _, err := s.Log.Propose(ctx, state.Proposal{Command: c, Actor: "system"}); err != nil {
			return err
		}
		if p.Converting { // millions of rows may follow, so leave half of the time to other commands
			s.pause(ctx, s.Clock.Since(began))
		}
		p, err = state.Read(ctx, s.Store, ReadProgress)
	}
	return err
}

func (s Sealer) pause(ctx context.Context, d time.Duration) {
	select {
	case <-s.Clock.After(d):
	case <-ctx.Done():
	}
}
