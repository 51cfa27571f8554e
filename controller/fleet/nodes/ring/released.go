package ring

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// A stored health report may have only a summary of the keyspaces. Release 1.2.0 decides by that summary, so Apply does too until
// state.Release13 is in force. From then on such a report leaves the keyspaces unknown. This file goes with the gate.

// fewestRacks is how many racks a data centre needs so that the others hold a quorum.
const fewestRacks = 3

// summary merges the summaries of the connected agents.
type summary struct {
	// replicas is the number of racks that a data centre needs so that no rack holds two replicas. It is 0 if no agent has reported.
	replicas int
	// scattered lists the keyspaces that ignore racks and may have several replicas in one.
	scattered []string
	// thin names a keyspace that loses QUORUM if a replica is down in each of its data centres, provided that knowsThin is set.
	thin      string
	knowsThin bool
	// authReplicas is the fewest replicas of system_auth in a data centre, 1 if they ignore racks, or 0 if that is not known.
	authReplicas    int
	isAuthSingle    bool
	isAuthScattered bool
}

// hasOnlySummaries reports whether agents have read the keyspaces, but none lists them.
func hasOnlySummaries(reports []healthReport) bool {
	return slices.ContainsFunc(reports, func(t healthReport) bool { return t.facts.GetPlacement() != nil }) &&
		!slices.ContainsFunc(reports, func(t healthReport) bool { return t.facts.GetKeyspaces() != nil })
}

// summaryOf takes the worst of the reports, because a member may have read the keyspaces before a new one was created.
func summaryOf(reports []healthReport) *summary {
	s := &summary{}
	for _, t := range reports {
		s.isAuthSingle = s.isAuthSingle || slices.Contains(t.facts.SingleReplica, topology.AuthKeyspace)
		x := t.facts.GetPlacement()
		if x == nil {
			continue
		}

		s.replicas, s.scattered = max(s.replicas, int(x.Replicas), 1), append(s.scattered, x.Scattered...)
		s.thin, s.knowsThin = cmp.Or(s.thin, x.GetThin()), s.knowsThin || x.Thin != nil
		if n := int(x.AuthReplicas); n > 0 {
			s.authReplicas = min(cmp.Or(s.authReplicas, n), n)
		}
	}

	slices.Sort(s.scattered)
	s.scattered, s.isAuthScattered = slices.Compact(s.scattered), slices.Contains(s.scattered, topology.AuthKeyspace)
	return s
}

func (s summary) withoutAuth() *summary {
	s.scattered = slices.DeleteFunc(slices.Clone(s.scattered), func(name string) bool { return name == topology.AuthKeyspace })
	return &s
}

// owners leaves out the nodes without tokens.
func (p Topology) owners(nodes []Placement) []Placement {
	return slices.DeleteFunc(slices.Clone(nodes), func(n Placement) bool { return p.IsCoordinator(n.Name) })
}

// countRacks returns the smallest number of racks in any data centre. odd names a node whose rack is unknown, if there is one.
func countRacks(nodes []Placement) (fewest int, datacenter, odd string) {
	all := map[string]map[string]bool{}
	for _, n := range nodes {
		if !n.IsKnown() {
			return 0, "", cmp.Or(n.Name, "a node")
		}
		if all[n.Datacenter] == nil {
			all[n.Datacenter] = map[string]bool{}
		}
		all[n.Datacenter][n.Rack] = true
	}

	for name, racks := range all {
		if datacenter == "" || cmp.Or(cmp.Compare(len(racks), fewest), cmp.Compare(name, datacenter)) < 0 {
			fewest, datacenter = len(racks), name
		}
	}
	return fewest, datacenter, ""
}

func (s summary) whyOneByOne(nodes []Placement) string {
	fewest, datacenter, odd := countRacks(nodes)
	switch need := max(fewestRacks, s.replicas); {
	case odd != "":
		return "the rack of " + resource.Last(odd) + " is not known"
	case s.replicas == 0:
		return "no agent has read over CQL how replicas are placed"
	case len(s.scattered) > 0:
		return "replicas are placed without regard to racks in " + strings.Join(few.Items(s.scattered, 3), ", ")
	case fewest < need:
		return fmt.Sprintf("%s has %d racks, and %d are needed so that each holds one replica", datacenter, fewest, need)
	}
	return ""
}

func (s summary) hasWeakAuth() bool {
	if s.authReplicas > 0 {
		return s.authReplicas < fewestRacks
	}
	return s.isAuthScattered || s.isAuthSingle
}

func (s summary) blockers(r Restart, missing []Placement) map[string]bool {
	racks := map[string]map[string]int{}
	for _, n := range missing {
		if racks[n.Datacenter] == nil {
			racks[n.Datacenter] = map[string]int{}
		}
		racks[n.Datacenter][n.Rack]++
	}

	blockers := map[string]bool{}
	for _, n := range missing {
		blockers[n.Name] = !s.spares(r, n, racks[n.Datacenter])
	}
	return blockers
}

// spares judges a restart beside one missing node. racks counts the missing nodes of that node's data centre.
func (s summary) spares(r Restart, missing Placement, racks map[string]int) bool {
	at := r.Nodes[0]
	if at.Datacenter == "" || missing.Datacenter == "" {
		return false
	}
	if at.Datacenter == missing.Datacenter {
		return at.Rack == missing.Rack && r.AreRacksSafe
	}

	// QUORUM counts the replicas of all data centres, so each may lack only one.
	if len(racks) > 1 {
		return false
	}
	if racks[missing.Rack] > 1 && !r.AreRacksSafe {
		return false
	}
	if s.isAuthScattered && r.UsesLogins { // both nodes may hold the same role
		return false
	}
	return s.knowsThin && s.thin == ""
}
