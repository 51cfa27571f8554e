//go:build components

package commands_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

func TestKeepNamesAddsAVerifiedHostNameUnlessAPolicyForbidsIt(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	n2 := u.foreignRing()[1]
	n2.Instance.Internode = &agentv1.TLSSection{Enabled: true, Mode: "all", EndpointVerification: true}
	n2.Instance.Findings = []*agentv1.Finding{{Code: "name-not-certified", Severity: "error", Message: "it lacks localhost"}}
	n2.Instance.Migration = &agentv1.MigrationFacts{Doors: &agentv1.DoorFacts{HostNames: &agentv1.HostNameFacts{
		Names: []*agentv1.HostName{{Name: "localhost", Addresses: []string{n2.Instance.ListenAddress}, Dialled: true}}}}}
	n2.Report()

	u.explains(u.ok(u.run("cluster", "keep-names", "prod", "--dry-run")), "prod/n2: its next certificate also carries cql.example, localhost",
		"prod/n2: gets a new certificate", "cannot confirm that the name is this node's")

	policy := filepath.Join(t.TempDir(), "policy.yaml")
	if err := os.WriteFile(policy, []byte(nodesInExample), 0o600); err != nil {
		t.Fatal(err)
	}
	u.ok(u.run("certificate", "policy", "set", "nodes", "-f", policy, "--yes"))
	u.explains(u.ok(u.run("cluster", "keep-names", "prod", "--yes")), "CSM may not certify localhost")
	if got := u.ok(u.run("node", "list", "-o", "wide")).out; strings.Contains(got, "localhost") {
		t.Errorf("got the nodes\n%s\nwant none with the name localhost", got)
	}
}
