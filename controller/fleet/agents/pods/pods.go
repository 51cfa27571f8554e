// Package pods lets Kubernetes pods join a cluster with their service account token.
//
// It refuses a token that no rule of the cluster covers, and names outside that rule. It keeps one invariant: a pod
// gets one identity, for one key.
package pods

import (
	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/access/idtoken"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/stored"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// Pods proposes commands and reads the state. It holds no state itself.
type Pods struct {
	Store state.Viewer
	Log   state.Log
	Clock clockwork.Clock
	// Issuers is needed only by Join.
	Issuers *idtoken.Cache
}

// Module returns the commands of this package.
func Module() state.Module {
	return Rules.AddTo(state.Module{Name: "pods", Commands: func(r *state.Registry) {
		stored.Handle(r, events.Type{}, applySetRule)
		stored.Handle(r, events.Type{}, stored.Deleter[*clusterv1.DeletePodRule](Rules))
		state.Handle(r, applyJoin)
	}})
}
