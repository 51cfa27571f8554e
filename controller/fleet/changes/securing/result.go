package securing

import (
	"context"
	"iter"
	"maps"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing/nodetarget"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	resultsv1 "github.com/cassandra-security-manager/csm/protocol/results/v1"
)

// result is what the log carries of a decision.
type result = resultsv1.MigrationResult

// result returns the run, with the members and targets that differ from the stored ones.
func (r *run) result(ctx context.Context, q state.Querier) (*result, error) {
	stored, members, targets := map[string]member{}, map[string][]byte{}, map[string]*agentv1.MigrationTarget{}
	for _, m := range r.stored {
		if stored[m.node] = m; r.member(m.node) == nil {
			members[m.node], targets[m.node] = nil, nil
		}
	}
	for _, m := range r.members {
		if targets[m.node] = r.targetOf(m); stored[m.node] != *m {
			members[m.node] = []byte(toJSON(m))
		}
	}

	changed, err := nodetarget.Changes(ctx, q, r.Spec.Cluster, targets)
	if err != nil {
		return nil, err
	}
	return &result{Migration: r.name, Cluster: r.Spec.Cluster, Run: toJSON(r), EndMs: r.Ended,
		Members: groupRows(members), Targets: groupRows(changed)}, nil
}

// groupRows groups nodes by their values. A nil value deletes a row, and an empty one does not.
func groupRows(values map[string][]byte) (groups []*resultsv1.MigrationResult_Rows) {
	type key struct {
		isDeleted bool
		value     string
	}
	byValue := map[key]*resultsv1.MigrationResult_Rows{}

	for _, node := range slices.Sorted(maps.Keys(values)) {
		k := key{values[node] == nil, string(values[node])}
		if byValue[k] == nil {
			byValue[k] = &resultsv1.MigrationResult_Rows{Value: values[node]}
			groups = append(groups, byValue[k])
		}
		byValue[k].Nodes = append(byValue[k].Nodes, node)
	}
	return groups
}

func eachRow(groups []*resultsv1.MigrationResult_Rows) iter.Seq2[string, []byte] {
	return func(yield func(node string, value []byte) bool) {
		for _, g := range groups {
			for _, node := range g.Nodes {
				if !yield(node, g.Value) {
					return
				}
			}
		}
	}
}
