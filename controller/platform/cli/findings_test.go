package cli

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
)

func TestOneCauseOnManyNodesIsOneParagraph(t *testing.T) {
	var findings []api.DoctorFinding
	for i := range 100 {
		node := fmt.Sprintf("tenants/a/clusters/prod/nodes/n%02d", i)
		findings = append(findings,
			api.DoctorFinding{Severity: "warning", Resource: node, Type: "leaf-expires", CausedBy: "held", Message: fmt.Sprint("days left: ", i)},
			api.DoctorFinding{Severity: "warning", Resource: node, Type: "held", Message: "it is held", Next: "release it"})
	}
	findings = append(findings,
		api.DoctorFinding{Severity: "warning", Resource: "tenants/a/clusters/dev/nodes/n1", Subject: "dev/n1", Type: "held", Message: "it is held"})

	const want = `warning  100 nodes of prod (n00,n01,n02,+97): it is held
         result: 100 nodes of prod (n00,n01,n02,+97), such as n00: days left: 0
         next: release it
warning  dev/n1: it is held
`
	if got := strings.Join(CauseParagraphs(findings), ""); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestAStoppedClusterHidesTheRemediesOfItsConsequences(t *testing.T) {
	const prod = "tenants/a/clusters/prod"
	findings := []api.DoctorFinding{
		{Severity: "warning", Resource: prod + "/nodes/n1", Type: "cassandra-stopped", Message: "stopped", Next: "start it"},
		{Severity: "warning", Resource: prod + "/database", CausedBy: "cassandra-stopped", Message: "no login", Next: "new password"},
	}

	const want = "warning  stopped\n         result: no login\n         next: start it\n"
	if got := strings.Join(CauseParagraphs(findings), ""); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestAVerdictGivesItsFindingsAsReasons(t *testing.T) {
	const dev = "tenants/a/clusters/dev"
	findings := []api.DoctorFinding{
		{Severity: "critical", Resource: dev, Type: "cluster-unsafe", Message: "not safe"},
		{Severity: "warning", Resource: dev + "/nodes/n1", Type: "cql-plaintext", CausedBy: "cluster-unsafe", Message: "no TLS"},
	}

	const want = "critical not safe\n         because: no TLS\n"
	if got := strings.Join(CauseParagraphs(findings), ""); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}
