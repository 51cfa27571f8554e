// Package securingapi serves migrations over REST, and runs them on the leader.
package securingapi

import (
	"context"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing/nodetarget"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/hostnames"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

var permissions = rest.Permissions{
	"migration:list migration:get":                    rest.Readers,
	"migration:plan migration:start migration:resume": rest.Operator,
	"migration:secure":                                rest.Operator,
	"migration:pause migration:abort migration:back":  rest.SecurityOfficer | rest.Operator,
}

// Feature returns the routes, the loop, the condition and the metrics of migrations.
func Feature(env feature.Env, hostNames hostnames.Judge, readRoles securing.RoleReader, writeRoles securing.RoleWriter,
	tryPorts securing.PortTrier) feature.Feature {
	m := securing.Migrations{Store: env.Store, Log: env.Log, Clock: env.Clock, ReadRoles: readRoles, TryPorts: tryPorts, HostNames: hostNames}
	return feature.Feature{Permissions: permissions, Events: securing.Events, Diagnose: m.Waits,
		Routes:     func(a *rest.API) { api{a, m, writeRoles, env.IsTrial}.routes() },
		Conditions: func(ctx context.Context) ([]health.Condition, error) { return conditions(ctx, m) },
		Metrics:    []feature.Metrics{metrics(m)},
		Loops: []feature.Loop{{Name: "carry on migrations", AfterRestore: feature.Held, Leader: true, Every: time.Second,
			Rest: 50 * time.Millisecond, Sparing: true,
			Wake: []string{ring.HealthSignal, nodetarget.ReportSignal}, Run: m.Watch},
			{Name: "inherit protections", AfterRestore: feature.Held, Leader: true, Every: 10 * time.Second, Run: m.InheritProtections}}}
}

var migrationHalted = health.Define(health.Kind{Type: "migration-halted", Scope: health.Cluster,
	Severity: health.Error, Check: health.CheckControllers, WaitsFor: "migration:resume",
	Doc: "A migration to TLS has halted."})

func conditions(ctx context.Context, m securing.Migrations) (out []health.Condition, err error) {
	halted, err := m.Halted(ctx)
	for _, x := range halted {
		out = append(out, migrationHalted.On(x.Cluster, "the %s has halted: %s", x.Title(), x.Note).From(x.StateTime).
			Fix("see {}", "csm migration status").Via(health.OpenCluster))
	}
	return out, err
}

var (
	passes  = feature.Desc("csm_migration_passes_left", "Passes that a migration under way has not finished.", "cluster", "state")
	blocked = feature.Desc("csm_migration_blocked", "1 for each thing that a migration under way waits for.", "cluster", "gate")
)

func metrics(m securing.Migrations) feature.Metrics {
	return feature.Metrics{Descs: []*prometheus.Desc{passes, blocked}, Collect: func(ctx context.Context, to chan<- prometheus.Metric) error {
		live, err := m.Live(ctx)
		for _, x := range live {
			left := slices.DeleteFunc(x.Passes, func(p securing.MigrationPass) bool { return p.State == "done" })
			feature.Gauge(to, passes, float64(len(left)), x.Cluster, x.State)
			said := map[string]bool{}
			for _, r := range x.Awaits {
				if !said[r.Code] {
					feature.Gauge(to, blocked, 1, x.Cluster, r.Code)
				}
				said[r.Code] = true
			}
		}
		return err
	}}
}
