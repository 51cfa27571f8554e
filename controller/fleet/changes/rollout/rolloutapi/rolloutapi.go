// Package rolloutapi serves rollouts over REST.
package rolloutapi

import (
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/readiness"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// Deps are the packages behind the routes.
type Deps struct {
	Rollouts  *rollout.Rollouts
	Fleet     *registry.Fleet
	Readiness readiness.Sources
}

type api struct {
	*rest.API
	Deps
}

// pause is the minimum time between two runs of the leader's loop. Each of the hundreds of health reports of a large
// ring wakes it.
const pause = 100 * time.Millisecond

// Feature returns the routes, the metrics and the leader's loop of rollouts.
func Feature(d Deps) feature.Feature {
	return feature.Feature{Permissions: permissions, Routes: d.routes, Metrics: []feature.Metrics{d.metrics()},
		Diagnose: d.Rollouts.Waits,
		Loops: []feature.Loop{{Name: "carry on rollouts", AfterRestore: feature.Held, Leader: true, Every: time.Second, Rest: pause,
			Sparing: true,
			Wake:    []string{ring.HealthSignal, rollout.StepSignal}, Run: d.Rollouts.Watch}}}
}

func (d Deps) routes(a *rest.API) {
	s := &api{a, d}
	s.rollouts()
	s.plans()
}
