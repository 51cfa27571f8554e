package securing_test

import (
	"slices"
	"testing"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

func TestPlanAndExportHaveDailyAuditFilesUnlessANodeHasItsOwnRetention(t *testing.T) {
	r := toSecure(t, 3, stock)
	r.nodes[1].Instance.Findings = []*agentv1.Finding{{Code: "audit-retention", Severity: "info", Message: nodeconfig.DailyRetention}}
	r.nodes[2].Instance.Findings = []*agentv1.Finding{{Code: "audit-retention", Severity: "info", Message: "archive_command decides"}}
	r.turn()

	export, err := r.SecuredSettings(t.Context(), r.spec.Cluster)
	r.must(err)
	lastPass := r.plan().Passes[2]

	for i, want := range []bool{true, true, false} {
		for where, keys := range map[string][]nodeconfig.KeyChange{"export": export.Nodes[i].Keys, "plan": lastPass.Nodes[i].Changes} {
			if got := slices.Contains(keys, nodeconfig.DailyAuditFiles); got != want {
				t.Errorf("daily files in the %s of n%d: got %t, want %t", where, i+1, got, want)
			}
		}
	}
	r.start() // the hash still fits
}
