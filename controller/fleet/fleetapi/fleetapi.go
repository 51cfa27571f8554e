// Package fleetapi serves clusters, nodes, their trust and their requests to join over REST.
package fleetapi

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/agentapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/readiness"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/removal"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// Deps are the packages behind the routes.
type Deps struct {
	Env       feature.Env
	Fleet     *registry.Fleet
	Joining   *joining.Joining
	Issuance  *issuance.Issuance
	Rollouts  *rollout.Rollouts
	Rotations *rotation.Rotations
	Readiness readiness.Sources
	// Expiries returns what a cluster and its clients depend on, beside the certificates of its nodes: the first ones that
	// expire at or after a time.
	Expiries func(ctx context.Context, cluster string, from time.Time, atLeast int) ([]registry.ClusterExpiry, error)
	// CapToken shortens the lifetime of a new join token to what the caller may give it.
	CapToken func(ctx context.Context, wanted time.Duration) (time.Duration, error)
}

type api struct {
	*rest.API
	Deps
}

// Feature returns the package's routes, metrics and loops.
func Feature(d Deps) feature.Feature {
	return feature.Feature{Conditions: d.conditions, Diagnose: d.Joining.Waits,
		Events: []events.Type{registry.ClusterUpdated, fleetdb.AlarmRaised, agentapi.Denied, joining.NetworkTokenCreated, trust.Released,
			removal.NodeStolen},
		Permissions: permissions, Routes: d.routes, Metrics: d.metrics(),
		Loops: []feature.Loop{d.replaceCompromisedLoop(),
			{Name: "record stolen keys of nodes", AfterRestore: feature.Local, Leader: true, Every: time.Minute,
				Wake: []string{ledger.CompromiseSignal}, Run: d.recordThefts},
			{Name: "end the join tokens of complete rings", AfterRestore: feature.Local, Leader: true, Every: 10 * time.Second,
				Run: d.Joining.EndSpareTokens},
			{Name: "tell what expires under a freeze", AfterRestore: feature.Local, Leader: true, Every: time.Minute,
				Run: d.Fleet.WatchFreezes}}}
}

func (d Deps) routes(a *rest.API) {
	s := &api{a, d}
	s.Exists = s.clustersExist
	s.clusters()
	s.readiness()
	s.healthRoutes()
	s.trust()
	s.requests()
	s.nodes()
	s.plans()
}
