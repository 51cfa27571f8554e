package migration

import (
	"slices"
	"testing"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

func TestThePlanNamesGuardrailsOnlyWhenClientsStopBeingSuperusers(t *testing.T) {
	reported := &agentv1.InstanceFacts{Findings: []*agentv1.Finding{{Code: "guardrails", Message: "group_by_enabled: false"}}}
	nodes := []reportedNode{{name: "n1"}, {name: "n2", InstanceFacts: reported}, {name: "n3", InstanceFacts: reported}}

	const want = "on n2 and 1 more, group_by_enabled: false"
	for _, had := range [][]string{nil, {StageLogins}} {
		if got, _ := (&securing{Had: had}).sideEffects(nodes, true); !slices.Contains(got, want) {
			t.Errorf("with %q done: got %q, want %q", had, got, want)
		}
	}

	secured := &securing{Had: []string{StageLogins, StagePermissions, StageAudit, StageRetire}}
	if warnings, notes := secured.sideEffects(nodes, true); warnings != nil || notes != nil {
		t.Errorf("got %q and %q for a secured cluster, want nothing", warnings, notes)
	}

	if warnings, notes := (&securing{Had: []string{StageAudit}}).sideEffects(nodes[:1], false); warnings != nil || notes != nil {
		t.Errorf("got %q and %q without guardrails and clients, want nothing", warnings, notes)
	}
}
