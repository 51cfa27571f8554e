package migration

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// addSideEffects adds what the nodes' own settings cause to the warnings, and what any cluster has to the notes.
func (r *run) addSideEffects(ctx context.Context, q state.Querier, f facts, v *SecurePlan) error {
	nodes, err := state.Collect(ctx, q, scanReportedNode, `SELECT name, names, instance FROM nodes WHERE cluster = ? ORDER BY name`,
		r.Spec.Cluster)
	if err != nil {
		return fmt.Errorf("read the findings of the nodes: %w", err)
	}
	nodes = slices.DeleteFunc(nodes, func(n reportedNode) bool { return f.node(n.name) == nil })

	warnings, notes := r.Secure.sideEffects(nodes, len(v.Clients) > 0 || v.isIncomplete)
	if slices.Contains(r.newDoors(), tlschange.NodesOnly) || r.Secure.runs(StageEncryption) {
		notes = append(notes, "sstableloader and Medusa's restore with it need new settings (docs/guides/doors.md#load-sstables)")
	}

	v.Warnings, v.Notes = append(v.Warnings, warnings...), notes
	return nil
}

// sideEffects names what clients lose when they stop being superusers, and how long a new audit log lasts.
func (s *securing) sideEffects(nodes []reportedNode, mayHaveClients bool) (warnings, notes []string) {
	losesSuperuser := s.runs(StageLogins) || s.runs(StageRetire) && !s.RetiresAgain
	guardrails := gatherFindings(nodes, "guardrails")
	if losesSuperuser && len(guardrails) > 0 {
		warnings = append(guardrails, "clients stop being superusers, so these guardrails begin to refuse their statements; "+
			"see docs/guides/guardrails.md")
	}
	if mayHaveClients && (losesSuperuser || s.runs(StagePermissions)) {
		notes = append(notes, "applications need a grant to change functions or roles, and to read system tables that drivers do not read; "+
			"only superusers change triggers")
	}

	if s.runs(StageAudit) {
		own := gatherFindings(nodes, "audit-retention")
		if warnings = append(warnings, own...); len(own) == 0 {
			notes = append(notes, "the audit log keeps about 204 days with roll_cycle: DAILY, which a current agent writes and "+
				"`--out-dir` exports; without it, 8 days")
		}
	}
	return warnings, notes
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
