// Package joining admits nodes: by a one-time token, by proof that the agent holds Cassandra's current key, or by an
// operator's approval if neither is enough.
//
// It refuses a node that could be an impostor, or queues its request for an operator. It keeps two invariants: a token
// creates one identity for one key, and an approval covers exactly what was requested.
package joining

import (
	"context"
	"crypto/rand"
	"io"
	"net"
	"net/netip"

	"github.com/jonboulle/clockwork"
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Joining proposes commands and reads the state. It holds no state itself.
type Joining struct {
	read  state.Viewer
	log   state.Log
	clock clockwork.Clock
	rand  io.Reader

	// LookupIP verifies the DNS names of hosts that join with a network token.
	LookupIP func(ctx context.Context, family, name string) ([]netip.Addr, error)
}

// New returns a Joining.
func New(read state.Viewer, log state.Log, clock clockwork.Clock) *Joining {
	return &Joining{read: read, log: log, clock: clock, rand: rand.Reader, LookupIP: net.DefaultResolver.LookupNetIP}
}

func (j *Joining) propose(ctx context.Context, name, actor, reason string, c proto.Message) (state.Result, error) {
	return registry.Propose(ctx, j.log, name, actor, reason, c)
}

func (j *Joining) newID() (string, error) { return registry.NewID(j.rand) }

// Module returns the commands of this package. Migrations 500 and 510 of package registry create its tables.
func Module() state.Module {
	return state.Module{Name: "joining", Alterations: []state.Alteration{tokenLimit, networkTokens, runningRings}, Commands: func(r *state.Registry) {
		state.Handle(r, applyCreateNodeToken)
		registerNetworkTokens(r)
		state.Handle(r, applyRevokeNodeToken)
		state.Handle(r, applyJoinNode)
		state.Handle(r, applyJoinByPossession)
		state.Handle(r, applyDecideJoinRequest)
		state.Handle(r, applyReplaceNode)
	}}
}
