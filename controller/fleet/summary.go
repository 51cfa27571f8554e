package fleet

import (
	"cmp"
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Trouble counts the nodes of a cluster with one condition.
type Trouble struct {
	Cluster  string `json:"cluster"`
	Type     string `json:"type" doc:"type of the nodes' condition"`
	Severity string `json:"severity" enum:"error,warning,info"`
	Nodes    int    `json:"nodes" doc:"how many nodes have it"`
	// First is the condition of the first such node by name.
	First Condition `json:"first" doc:"the condition of the first node by name"`
}

// Troubles summarises the problems of all nodes, worst first.
func (f *Fleet) Troubles(ctx context.Context) ([]Trouble, error) {
	var troubled []Node
	err := f.eachVerdict(ctx, func(name string, v *verdict) {
		if len(v.conditions) > 0 {
			troubled = append(troubled, Node{Name: name, Cluster: resource.Parent(name), Conditions: v.conditions})
		}
	})
	slices.SortFunc(troubled, func(a, b Node) int { return cmp.Compare(a.Name, b.Name) })
	return sumUp(troubled), err
}

// AgentVersions counts the agents by their version.
func (f *Fleet) AgentVersions(ctx context.Context) (map[string]int, error) {
	versions := map[string]int{}
	return versions, f.eachVerdict(ctx, func(_ string, v *verdict) {
		if v.version != "" {
			versions[v.version]++
		}
	})
}

// sumUp counts the conditions of nodes, which must be sorted by name. A node counts once per type. It is pure.
func sumUp(nodes []Node) []Trouble {
	type key struct{ cluster, kind, severity string }
	found := map[key]*Trouble{}
	for _, n := range nodes {
		seen := map[key]bool{}
		for _, c := range n.Conditions {
			k := key{n.Cluster, c.Type, c.Severity}
			if c.Severity == "info" || seen[k] {
				continue
			}
			seen[k] = true
			if found[k] == nil {
				found[k] = &Trouble{Cluster: n.Cluster, Type: c.Type, Severity: c.Severity, First: c}
			}
			found[k].Nodes++
		}
	}
	out := make([]Trouble, 0, len(found))
	for _, t := range found {
		out = append(out, *t)
	}
	slices.SortFunc(out, func(a, b Trouble) int {
		return cmp.Or(cmp.Compare(a.Severity, b.Severity), cmp.Compare(a.Cluster, b.Cluster), cmp.Compare(a.Type, b.Type)) // error before warning
	})
	return out
}
