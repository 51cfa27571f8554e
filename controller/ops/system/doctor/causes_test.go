package doctor

import (
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

func TestOnlyWhatSecuringCuresIsFoldedIntoAReopening(t *testing.T) {
	const n1, n2 = "tenants/a/clusters/prod/nodes/n1", "tenants/a/clusters/prod/nodes/n2"
	for remedy, want := range map[string][]string{
		"csm cluster secure prod": {"", ProtectionLost, "", ""},
		"nodetool enableauditlog": {"", "", "", ""},
	} {
		findings := []Finding{{Resource: n1, Type: ProtectionLost, Command: &health.RemedyCommand{Line: remedy}},
			{Resource: n1, Type: "settings-weakened"}, {Resource: n2, Type: "settings-weakened"}, {Resource: n1, Type: "leaf-expires"}}
		foldOpenNodes(findings)

		var got []string
		for _, x := range findings {
			got = append(got, x.CausedBy)
		}
		if !slices.Equal(got, want) {
			t.Errorf("with %q: got the causes %q, want %q", remedy, got, want)
		}
	}
}
