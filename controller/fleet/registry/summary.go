package registry

import (
	"cmp"
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Trouble counts the nodes of a cluster that share a condition.
type Trouble struct {
	Cluster  string `json:"cluster"`
	Type     string `json:"type" doc:"type of the nodes' condition"`
	Severity string `json:"severity" enum:"error,warning,info"`
	Nodes    int    `json:"nodes" doc:"how many nodes have it"`
	// First is the condition of the node whose name sorts first.
	First Condition `json:"first" doc:"the condition of the first node by name"`
}

// Troubles summarises the problems of all nodes, worst first. It leaves out what Steps explains.
func (f *Fleet) Troubles(ctx context.Context) ([]Trouble, error) {
	steps, err := f.Steps(ctx)
	if err != nil {
		return nil, err
	}

	sum := troubleSum{}
	err = f.eachVerdict(ctx, func(node string, v *verdict) { sum.add(node, steps.Unexplained(v.Conditions)) })
	return sum.list(), err
}

// NodeConditions returns the warnings and errors of all nodes, in no order.
func (f *Fleet) NodeConditions(ctx context.Context) (all []Condition, err error) {
	err = f.eachVerdict(ctx, func(_ string, v *verdict) { all = append(all, v.Conditions...) })
	return slices.DeleteFunc(all, func(c Condition) bool { return c.Severity == "info" }), err
}

// AgentVersions counts the agents by their version, except revoked agents and those of released clusters.
func (f *Fleet) AgentVersions(ctx context.Context) (map[string]int, error) {
	versions := map[string]int{}
	return versions, f.eachVerdict(ctx, func(_ string, v *verdict) {
		if v.version != "" {
			versions[v.version]++
		}
	})
}

// troubleSum counts the conditions of nodes, which may arrive in any order. A node counts once per type.
type troubleSum map[troubleKey]*troubleCount

type troubleKey struct{ cluster, kind, severity string }

type troubleCount struct {
	Trouble
	firstNode, lastAdded string
}

func (s troubleSum) add(node string, conditions []Condition) {
	for _, c := range conditions {
		if c.Severity == "info" {
			continue
		}
		k := troubleKey{resource.Parent(node), c.Type, c.Severity}
		t := s[k]
		if t == nil {
			t = &troubleCount{Trouble: Trouble{Cluster: k.cluster, Type: c.Type, Severity: c.Severity}}
			s[k] = t
		}
		if t.Nodes == 0 || node < t.firstNode {
			t.First, t.firstNode = c, node
		}
		if node != t.lastAdded {
			t.Nodes, t.lastAdded = t.Nodes+1, node
		}
	}
}

func (s troubleSum) list() []Trouble {
	out := make([]Trouble, 0, len(s))
	for _, t := range s {
		out = append(out, t.Trouble)
	}
	slices.SortFunc(out, func(a, b Trouble) int {
		return cmp.Or(cmp.Compare(a.Severity, b.Severity), cmp.Compare(a.Cluster, b.Cluster), cmp.Compare(a.Type, b.Type)) // error before warning
	})
	return out
}
