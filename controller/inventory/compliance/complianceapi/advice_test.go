package complianceapi

import (
	"maps"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
)

func TestAnAdvisedCommandIsTheOneThatItsRuleQuotes(t *testing.T) {
	unused := maps.Clone(advisedCommands)
	for _, r := range catalog.BuiltIn()[0].Rules {
		advised, found := advisedCommands[r.ID]
		delete(unused, r.ID)

		if found && !strings.Contains(r.Advice, "`"+strings.TrimSuffix(advised.line, " ...")+"`") {
			t.Errorf("%s: got the command %q, want one of %q", r.ID, advised.line, r.Advice)
		}
		if !found && strings.Contains(r.Advice, "`csm cluster ") {
			t.Errorf("%s: got no command, want that of %q", r.ID, r.Advice)
		}
	}

	for id := range unused {
		t.Errorf("there is no built-in rule %s", id)
	}
}

func TestAFindingsCommandNamesItsResource(t *testing.T) {
	for _, test := range []struct{ rule, subject, want string }{
		{"node-authentication", "tenants/a/clusters/prod/nodes/n1", "tenants/a/clusters/prod"},
		{"access-dual-control", "system", "tenants/a"},
	} {
		f := compliance.RiskFinding{Name: "tenants/a/findings/1", Violation: compliance.Violation{Rule: test.rule, Resource: test.subject}}
		if got := withCommand(f).Command.Resource; got != test.want {
			t.Errorf("%s: got the resource %q, want %q", test.rule, got, test.want)
		}
	}
}
