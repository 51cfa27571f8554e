// Package pods lets Kubernetes pods join a cluster with their service account token.
//
// It refuses a token that no rule of the cluster covers, and names outside that rule. It keeps one invariant: a pod
// gets one identity, for one key.
package pods

import (
	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Pods proposes commands and reads the state. It holds no state itself.
type Pods struct {
	Store state.Viewer
	Log   state.Log
	Clock clockwork.Clock
}

// Module returns the commands of this package.
func Module() state.Module {
	return state.Module{Name: "pods", Commands: func(r *state.Registry) {
		state.HandleSince(r, fleet.SchemaPods, applySetRule)
		state.HandleSince(r, fleet.SchemaPods, applyDeleteRule)
		state.HandleSince(r, fleet.SchemaPods, applyJoin)
	}}
}
