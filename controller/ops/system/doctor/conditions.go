package doctor

import (
	"cmp"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// WorkInProgress says what a run that needs no person is doing.
var WorkInProgress = health.Define(health.Kind{Type: "work-in-progress", Scope: health.Cluster, Severity: health.Info,
	Check: health.CheckAgents, Alerting: health.Never, Doc: "CSM is securing, restarting or rotating a cluster, and needs no person."})

// findingOf takes all but the subject from a condition and its kind.
func findingOf(c health.Condition, subject string) Finding {
	k := c.Kind()
	x := Finding{Severity: c.Severity, Code: c.Type, Type: c.Type, Check: k.Check, Resource: c.Resource, Subject: subject,
		Message: c.Message, Next: c.Remedy, Command: c.Command, CausedBy: c.CausedBy, WaitsFor: k.WaitsFor,
		Advice: k.Advice, Runbook: Runbook(k.Runbook)}
	if c.Severity == health.Error {
		x.Severity = Critical
	}
	return x
}

func conditionOf(c api.Condition) health.Condition {
	out := health.KindOf(c.Type).On(c.Resource, "%s", c.Message)
	out.Severity, out.Remedy, out.Command, out.CausedBy = c.Severity, c.Remedy, (*health.RemedyCommand)(c.Command), c.CausedBy
	return out
}

func systemConditions(f Facts, _ Limits) (out []Finding) {
	stopped := stoppedClusters(f.Nodes)
	add := func(wire api.Condition, subject string) {
		c := conditionOf(wire)
		if c.Kind().NeedsCassandra && stopped[clusterOf(c.Resource)] {
			c.CausedBy = nodehealth.CassandraStopped.Type
		}
		out = append(out, findingOf(c, subject))
	}

	for _, c := range f.Status.Conditions {
		if c.Type == health.AuthorityExpires.Type {
			add(c, c.Resource)
		} else {
			add(c, cmp.Or(resource.Short(c.Resource), resource.Segment(c.Resource, "applications"), "system"))
		}
	}
	for _, c := range f.Diagnosed {
		subject := resource.Last(c.Resource)
		if resource.Segment(c.Resource, "nodes") == subject {
			subject = resource.Short(c.Resource)
		}
		add(c, subject)
	}
	return out
}

func clusterOf(name string) string {
	return resource.Cluster(resource.Segment(name, "tenants"), resource.Segment(name, "clusters"))
}

// stoppedClusters says for each cluster whether Cassandra is stopped on all its nodes.
func stoppedClusters(nodes []api.Node) map[string]bool {
	stopped := map[string]bool{}
	for _, n := range nodes {
		cluster := resource.Parent(n.Name)
		if soFar, seen := stopped[cluster]; soFar || !seen {
			stopped[cluster] = slices.ContainsFunc(n.Conditions, func(c api.Condition) bool {
				return c.Type == nodehealth.CassandraStopped.Type
			})
		}
	}
	return stopped
}

func nodeConditions(f Facts, _ Limits) (out []Finding) {
	for _, n := range f.Nodes {
		for _, c := range n.Conditions {
			if c.Type == health.LeafExpires.Type { // expiringLeaves reports it, with the caller's limits
				continue
			}

			x := findingOf(conditionOf(c), resource.Short(n.Name))
			if !health.Declared(c.Type) { // from a newer agent
				x.Check = health.CheckAgents
			}
			out = append(out, x)
		}
	}
	return out
}
