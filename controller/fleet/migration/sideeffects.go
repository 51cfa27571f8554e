package migration

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func (r *run) readSideEffects(ctx context.Context, q state.Querier, f facts) ([]string, error) {
	nodes, err := state.Collect(ctx, q, scanReportedNode, `SELECT name, names, instance FROM nodes WHERE cluster = ? ORDER BY name`,
		r.Spec.Cluster)
	if err != nil {
		return nil, fmt.Errorf("read the findings of the nodes: %w", err)
	}
	return r.Secure.sideEffects(slices.DeleteFunc(nodes, func(n reportedNode) bool { return f.node(n.name) == nil })), nil
}

// sideEffects names what clients lose when they stop being superusers, and how long a new audit log lasts.
func (s *securing) sideEffects(nodes []reportedNode) (out []string) {
	losesSuperuser := s.runs(StageLogins) || s.runs(StageRetire) && !s.RetiresAgain
	if losesSuperuser {
		out = append(out, "clients stop being superusers, so any guardrail begins to refuse their statements; see docs/guides/guardrails.md")
		out = append(out, gatherFindings(nodes, "guardrails")...)
	}
	if losesSuperuser || s.runs(StagePermissions) {
		out = append(out, "applications need a grant to change functions or roles, and to read system tables that drivers do not read; "+
			"only superusers change triggers")
	}

	if s.runs(StageAudit) {
		own := gatherFindings(nodes, "audit-retention")
		if out = append(out, own...); len(own) == 0 {
			out = append(out, "the audit log keeps about 204 days with roll_cycle: DAILY, which a current agent writes and --out-dir exports; "+
				"without it, 8 days")
		}
	}
	return out
}

// gatherFindings returns each different message of a code once, with its nodes.
func gatherFindings(nodes []reportedNode, code string) (out []string) {
	names := map[string][]string{}
	for _, n := range nodes {
		for _, f := range n.GetFindings() {
			if f.Code == code {
				names[f.Message] = append(names[f.Message], resource.Last(n.name))
			}
		}
	}

	for _, message := range slices.Sorted(maps.Keys(names)) {
		where := names[message][0]
		if more := len(names[message]) - 1; more > 0 {
			where += fmt.Sprintf(" and %d more", more)
		}
		out = append(out, "on "+where+", "+message)
	}
	return out
}
