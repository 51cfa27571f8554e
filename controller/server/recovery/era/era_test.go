package era

import (
	"context"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// A restore replaces a system CA that has expired or lost its key, and no leader runs yet to decide those commands.
func TestThePrivateLogDecidesAsALeader(t *testing.T) {
	for name, age := range map[string]time.Duration{"a recent state": 0, "a state whose clock must step": 48 * time.Hour} {
		t.Run(name, func(t *testing.T) {
			var decidedFor, storedAt []uint64
			engine := state.Module{Name: "engine", Commands: func(r *state.Registry) {
				state.HandleDecided(r, func(in *state.Deciding, _ *clusterv1.AdvanceSystemRotation) (*clusterv1.Empty, error) {
					decidedFor = append(decidedFor, in.Index)
					return &clusterv1.Empty{}, nil
				}, func(a *state.Apply, result *clusterv1.Empty) (*clusterv1.Empty, error) {
					storedAt = append(storedAt, a.Index)
					return result, nil
				})
			}}
			log := &privateLog{store: statetest.NewAt(t, time.Now().Add(-age), engine).Store, term: 2}

			for n := range 2 {
				_, err := log.Propose(context.Background(), state.Proposal{Actor: "test", Command: &clusterv1.AdvanceSystemRotation{}})
				if err != nil {
					t.Fatalf("propose command %d: %v", n, err)
				}
				if len(storedAt) != n+1 {
					t.Fatalf("stored results: got %d, want %d", len(storedAt), n+1)
				}
				if got, want := storedAt[n], decidedFor[len(decidedFor)-1]; got != want {
					t.Errorf("the index of command %d: got %d, want %d", n, got, want)
				}
			}
		})
	}
}
