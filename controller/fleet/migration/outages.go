package migration

import (
	"cmp"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// outages says which clients are not served while a node restarts, or while one is down afterwards.
func (r *run) outages(f facts, p MigrationPlan) (out []string) {
	restarting := map[string]bool{}
	for _, pass := range p.Passes {
		for _, n := range pass.Nodes {
			restarting[n.Node] = restarting[n.Node] || !n.NoRestart
		}
	}

	for _, m := range r.members {
		text := r.loginOutage(f, m, restarting[m.node])
		if restarting[m.node] {
			text = cmp.Or(text, restartOutage(f, m))
		}
		if text != "" && !slices.Contains(out, text) {
			out = append(out, text)
		}
	}
	return out
}

func (f facts) datacenterName(m *member) string {
	return cmp.Or(f.node(m.node).Datacenter, "a data centre")
}

func restartOutage(f facts, m *member) string {
	switch size := f.datacenterSizes[m.node]; {
	case len(f.nodes) == 1:
		return "the ring has one node, so each restart is an outage"
	case size == 1:
		return f.datacenterName(m) + " has one node, so its restart is an outage for clients that use no other data centre"
	case size == 2:
		return f.datacenterName(m) + " has two nodes, so each restart is an outage for queries that need both, as a quorum does"
	}
	return ""
}

// loginOutage describes a member that answers no query while the other node of its data centre is down.
func (r *run) loginOutage(f facts, m *member, restarts bool) string {
	n := f.node(m.node)
	needsBoth := func(s *tlschange.Settings) bool {
		return s != nil && s.HasLogins() && protection.LoginsNeedQuorum(s.AuthReads, n.Version)
	}
	if f.datacenterSizes[m.node] != 2 {
		return ""
	}
	outage := "outage: " + f.datacenterName(m) + " has two nodes, and logins need both, so all queries there can fail "

	final := cmp.Or(r.settingsAt(m, r.Spec.lastPass()), fileSettings(n))
	switch {
	case needsBoth(final) && r.Secure != nil:
		return outage + "while one restarts or is down; " + cmp.Or(f.whyLevelStays(m), "`--add "+StageLocalLogins+"` ends that")
	case needsBoth(final) && restarts:
		return outage + "during each restart; see docs/guides/secure.md#small-data-centres"
	case needsBoth(runningSettings(n)) && restarts:
		return outage + "during the first restart"
	}
	return ""
}
