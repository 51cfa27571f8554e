package fleetapi

import (
	"context"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
)

var (
	expiringNow = feature.Desc("csm_certificates_expiring",
		"Node stores whose leaf ends within the window; each store stands in the narrowest one.", "cluster", "window")
	agentsNow = feature.Desc("csm_agents", "Agents by state.", "cluster", "state")
	troubles  = feature.Desc("csm_node_conditions", "Nodes with a condition, as "+
		"`csm status` counts them.", "cluster", "type", "severity")
	conflicts = feature.Desc("csm_agent_identity_conflicts_total",
		"Copied state folders and tokens used with two keys, since the system was made.")
	freezes      = feature.Desc("csm_freeze_active", "1 for each freeze in force.", "scope")
	proofsFailed = feature.Desc("csm_agent_proof_failures_total",
		"Proofs of a node's port that were not accepted, by port and verdict, since this controller started.", "cluster", "port", "reason")
	rolledBack = feature.Desc("csm_agent_rollbacks_total", "Installs that were rolled back, since this controller started.", "cluster")
)

// metrics returns metrics per cluster, never per node. Every controller reports the same values, so alert rules take
// the maximum.
func (d Deps) metrics() []feature.Metrics {
	failed := &failures{fleet: d.Fleet}
	return []feature.Metrics{
		{Descs: []*prometheus.Desc{expiringNow, agentsNow, conflicts, freezes}, Collect: d.collectCounts},
		{Descs: []*prometheus.Desc{troubles}, Collect: d.collectTroubles},
		{Descs: []*prometheus.Desc{proofsFailed, rolledBack}, Collect: failed.collect},
	}
}

func (d Deps) collectCounts(ctx context.Context, to chan<- prometheus.Metric) error {
	t, err := d.Fleet.Count(ctx)
	if err != nil {
		return err
	}
	for k, n := range t.Agents {
		feature.Gauge(to, agentsNow, float64(n), k.Cluster, k.What)
	}
	for k, n := range t.Expiring {
		feature.Gauge(to, expiringNow, float64(n), k.Cluster, k.What)
	}
	for _, f := range t.List {
		feature.Gauge(to, freezes, 1, f.Scope)
	}
	n := 0
	for _, v := range t.Alarms {
		n += v
	}
	to <- prometheus.MustNewConstMetric(conflicts, prometheus.CounterValue, float64(n))
	return nil
}

func (d Deps) collectTroubles(ctx context.Context, to chan<- prometheus.Metric) error {
	list, err := d.Fleet.Troubles(ctx)
	for _, t := range list {
		feature.Gauge(to, troubles, float64(t.Nodes), t.Cluster, t.Type, t.Severity)
	}
	return err
}

// failures accumulates failure counts in memory, because the records are pruned and counters must never decrease.
type failures struct {
	fleet *registry.Fleet

	mu   sync.Mutex
	mark registry.Mark
	sums map[registry.Failure]int
}

// collect adds the failures since the last scrape before it reports the totals.
func (f *failures) collect(ctx context.Context, to chan<- prometheus.Metric) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	list, next, err := f.fleet.Failures(ctx, f.mark)
	if err != nil {
		return err
	}
	if f.mark = next; f.sums == nil {
		f.sums = map[registry.Failure]int{}
	}
	for k, n := range list {
		f.sums[k] += n
	}
	for k, n := range f.sums {
		if k.Port == "" {
			to <- prometheus.MustNewConstMetric(rolledBack, prometheus.CounterValue, float64(n), k.Cluster)
			continue
		}
		to <- prometheus.MustNewConstMetric(proofsFailed, prometheus.CounterValue, float64(n), k.Cluster, k.Port, k.Verdict)
	}
	return nil
}
