package doctor

import (
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety"
)

func TestOnlyWhatSecuringCuresIsFoldedIntoAReopening(t *testing.T) {
	const n1, n2 = "tenants/a/clusters/prod/nodes/n1", "tenants/a/clusters/prod/nodes/n2"
	for remedy, want := range map[*health.RemedyCommand][]string{
		health.SecureCluster.Command(n1, "csm cluster secure prod"): {"", ProtectionLost, "", ""},
		health.NewCommand(n1, "nodetool enableauditlog"):            {"", "", "", ""},
	} {
		findings := []Finding{{Resource: n1, Type: ProtectionLost, Command: remedy},
			{Resource: n1, Type: "settings-weakened"}, {Resource: n2, Type: "settings-weakened"}, {Resource: n1, Type: "leaf-expires"}}
		foldOpenNodes(findings)

		var got []string
		for _, x := range findings {
			got = append(got, x.CausedBy)
		}
		if !slices.Equal(got, want) {
			t.Errorf("with %q: got the causes %q, want %q", remedy.Line, got, want)
		}
	}
}

func TestProblemsOfRolesAreFoldedOnlyIntoALossOfAccessControl(t *testing.T) {
	const prod, dev = "tenants/a/clusters/prod", "tenants/a/clusters/dev"
	lost := Finding{Resource: prod + "/nodes/n1", Type: ProtectionLost}
	unchecked := Finding{Resource: prod + "/database", Type: accessCannotEnd}

	for name, test := range map[string]struct {
		others []Finding
		want   string
	}{
		"permissions are lost":       {[]Finding{lost, unchecked}, ProtectionLost},
		"another protection is lost": {[]Finding{lost}, ""},
		"another cluster has lost":   {[]Finding{{Resource: dev + "/nodes/n1", Type: ProtectionLost}, unchecked}, ""},
	} {
		for _, kind := range []string{"role-blocked", "access-revived"} {
			findings := append([]Finding{{Resource: prod + "/database", Type: kind}}, test.others...)
			foldOpenNodes(findings)

			if got := findings[0].CausedBy; got != test.want {
				t.Errorf("%s: got the cause %q of %s, want %q", name, got, kind, test.want)
			}
		}
	}
}

func TestSecuringIsTheOnlyCommandOfTheRulesOfSafety(t *testing.T) {
	for _, r := range safety.Rules {
		if got := r.Examine.Command; got != "" && got != "csm cluster secure" {
			t.Errorf("%s: got the command %q, but JudgeSafety names the operation that secures a cluster", r.ID, got)
		}
	}
}
