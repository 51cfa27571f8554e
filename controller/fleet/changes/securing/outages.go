package securing

import (
	"cmp"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// outages says which clients are not served while a node restarts, or while one is down afterwards. The gates let several nodes
// be down only if that costs no more than one does.
func (r *run) outages(f facts, p MigrationPlan) (out []string) {
	add := func(text string) {
		if text != "" && !slices.Contains(out, text) {
			out = append(out, text)
		}
	}

	// passes has those in which each node restarts.
	passes := map[string][]int{}
	for _, pass := range p.Passes {
		for _, n := range pass.Nodes {
			if !n.NoRestart {
				passes[n.Node] = append(passes[n.Node], pass.Number)
			}
		}
	}

	var restarting []string
	loginOutage := r.loginOutages(f)
	for _, m := range r.members {
		restarts := len(passes[m.node]) > 0
		if restarts && len(f.nodes) > 1 {
			restarting = append(restarting, m.node)
		}

		text := r.pairOutage(f, m, restarts)
		for _, pass := range passes[m.node] {
			if f.datacenterSizes[m.node] > 1 {
				text = cmp.Or(text, loginOutage(m, pass))
			}
		}
		if restarts {
			text = cmp.Or(text, f.smallDatacenterOutage(m))
		}
		add(text)
	}

	holdsEachRestart := len(restarting) > 0 && !slices.ContainsFunc(restarting, f.isInSmallDatacenter)
	if holdsEachRestart && r.awaitsKeyspaces(f) {
		add("unknown until the agents have their login and read the keyspaces; CSM then waits for you before a restart " +
			"that would fail queries or logins")
		return out
	}

	for _, text := range f.topology.DataOutages(restarting) {
		add(text)
	}
	if len(f.topology.Disputed) > 0 && len(restarting) > 0 {
		add("unknown for " + f.topology.Disputed[0] + ", because the agents report different replication; ask them again with `csm cluster health " +
			resource.Last(p.Cluster) + " --ask`")
	}
	return out
}

// loginOutages returns a function that says why logins can fail while a member restarts in a pass.
func (r *run) loginOutages(f facts) func(m *member, pass int) string {
	isReplicated := map[int]bool{}
	for pass := range r.Spec.lastPass() + 1 {
		isReplicated[pass] = r.replicatesBefore(pass)
	}

	replicated := f.topology
	replicated.Ring = replicated.WithReplicatedAuth()

	return func(m *member, pass int) string {
		if !r.usesLogins(f, pass) {
			return ""
		}

		ringTopology := f.topology
		if isReplicated[pass] {
			ringTopology = replicated
		}
		return ringTopology.LoginOutage(m.node, r.roleReadLevel(f, m, pass))
	}
}

// roleReadLevel returns the level at which a member reads roles after a pass.
func (r *run) roleReadLevel(f facts, m *member, pass int) string {
	level, n := "", f.node(m.node)
	if s := cmp.Or(r.settingsAt(m, pass), runningSettings(n)); s != nil {
		level = s.AuthReads
	}
	return ring.RoleReadLevel(level, n.Version)
}

func (f facts) datacenterName(m *member) string {
	return cmp.Or(f.node(m.node).Datacenter, "a data centre")
}

// smallDatacenterOutage describes a restart that no replication can make harmless.
func (f facts) smallDatacenterOutage(m *member) string {
	switch {
	case len(f.nodes) == 1:
		return "the ring has one node, so each restart is an outage"
	case f.ownsNoToken(m.node):
	case topology.IsPair(f.datacenterSizes[m.node]):
		return f.datacenterName(m) + " has two nodes, so each restart is an outage for queries that need both, as a quorum does"
	case f.datacenterSizes[m.node] == 1:
		return f.datacenterName(m) + " has one node, so its restart is an outage for clients that use no other data centre"
	}
	return ""
}

// pairOutage describes a member that answers no query while the other node of its data centre is down.
func (r *run) pairOutage(f facts, m *member, restarts bool) string {
	n := f.node(m.node)
	needsBoth := func(s *nodeconfig.Settings) bool {
		return s != nil && s.HasLogins() && protection.LoginsNeedQuorum(s.AuthReads, n.Version)
	}
	if !topology.IsPair(f.datacenterSizes[m.node]) {
		return ""
	}
	outage := f.datacenterName(m) + " has two nodes, and logins need both, so all queries there can fail "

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
