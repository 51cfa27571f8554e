// Package joining lets nodes in: by one-time tokens, by proof that the agent holds the key that Cassandra uses today, or by a person's
// approval if neither is enough.
//
// It refuses a node that could be an impostor, or stores its request for a person to decide. It keeps these invariants: a token makes one identity
// for one key, and an approval covers exactly what was asked.
package joining

import (
	"context"
	"crypto/rand"
	"io"

	"github.com/jonboulle/clockwork"
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Joining forms commands and reads. It holds no state of its own.
type Joining struct {
	read  state.Viewer
	log   state.Log
	clock clockwork.Clock
	rand  io.Reader
}

// New makes a Joining.
func New(read state.Viewer, log state.Log, clock clockwork.Clock) *Joining {
	return &Joining{read: read, log: log, clock: clock, rand: rand.Reader}
}

func (j *Joining) propose(ctx context.Context, name, actor, reason string, c proto.Message) (state.Result, error) {
	return fleet.Propose(ctx, j.log, name, actor, reason, c)
}

func (j *Joining) id() (string, error) { return fleet.NewID(j.rand) }

// Module brings the commands of this package. Its tables are those of migrations 500 and 510 of package fleet.
func Module() state.Module {
	return state.Module{Name: "joining", Commands: func(r *state.Registry) {
		state.Handle(r, applyCreateNodeToken)
		state.Handle(r, applyRevokeNodeToken)
		state.Handle(r, applyJoinNode)
		state.Handle(r, applyJoinByPossession)
		state.Handle(r, applyDecideJoinRequest)
		state.Handle(r, applyReplaceNode)
	}}
}
