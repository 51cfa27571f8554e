// Package pushapi serves push settings and targets over REST, and runs the pushes on the leader.
package pushapi

import (
	"context"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/push"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

var permissions = rest.Permissions{
	"pushSettings:get pushTarget:list pushTarget:get":                          rest.Readers,
	"pushSettings:update pushSettings:delete pushTarget:set pushTarget:delete": rest.Operator,
	"pushTarget:run":          rest.SecurityOfficer | rest.Operator,
	"pushTarget:installAgent": rest.Operator,
}

const clusterPath = "/v1/tenants/{tenant}/clusters/{cluster}"

type api struct {
	*rest.API
	pusher *push.Pusher
}

// Feature returns the routes, the loop, the conditions and the metrics of pushes.
func Feature(p *push.Pusher) feature.Feature {
	return feature.Feature{
		Permissions: permissions,
		Events:      push.Events(),
		Routes: func(a *rest.API) {
			api{a, p}.settingsRoutes()
			api{a, p}.targetRoutes()
		},
		Loops: []feature.Loop{{Name: "push over SSH", AfterRestore: feature.Live, Leader: true, ByTenant: true, Every: time.Second,
			Run: p.Lead}},
		Conditions: p.Conditions,
		Metrics:    []feature.Metrics{metrics(p)},
	}
}

func operation(id, method, path, summary string) huma.Operation {
	return huma.Operation{OperationID: id, Method: method, Path: clusterPath + path, Summary: summary, Tags: []string{"push"}}
}

var (
	targetCount = feature.Desc("csm_push_targets", "Nodes that are reached over SSH, by the state of their push.", "cluster", "state")
	oldestPush  = feature.Desc("csm_push_oldest_success_timestamp_seconds",
		"The oldest of the last successful pushes to a cluster's targets. A connected target counts as now.", "cluster")
)

func metrics(p *push.Pusher) feature.Metrics {
	collect := func(ctx context.Context, to chan<- prometheus.Metric) error {
		targets, err := push.ListTargets(ctx, p.Store, "")
		counts, oldest := map[[2]string]int{}, map[string]time.Time{}
		for _, t := range targets {
			counts[[2]string{t.Cluster, stateOf(t)}]++
			last := t.LastSuccess
			if stateOf(t) == "connected" {
				last = p.Clock.Now()
			}
			if before, known := oldest[t.Cluster]; !last.IsZero() && (!known || last.Before(before)) {
				oldest[t.Cluster] = last
			}
		}
		for labels, n := range counts {
			feature.Gauge(to, targetCount, float64(n), labels[:]...)
		}
		for cluster, last := range oldest {
			feature.Gauge(to, oldestPush, float64(last.Unix()), cluster)
		}
		return err
	}
	return feature.Metrics{Descs: []*prometheus.Desc{targetCount, oldestPush}, Collect: collect}
}
