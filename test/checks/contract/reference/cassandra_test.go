package reference_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/test/checks/contract/describe"
)

// shipped are the two TLS sections of Apache's cassandra.yaml in 4.1 and 5.0, without comments.
const shipped = `server_encryption_options:
  internode_encryption: none
  legacy_ssl_storage_port_enabled: false
  keystore: conf/.keystore
  require_client_auth: false
  truststore: conf/.truststore
  require_endpoint_verification: false
client_encryption_options:
  enabled: false
  keystore: conf/.keystore
  require_client_auth: false
`

// The page shows what changes in the shipped file. The agent must be able to manage the stores of the result.
func TestTheAgentManagesTheCassandraYAMLOfTheReference(t *testing.T) {
	_, rest, _ := strings.Cut(read(t), "```diff\n")
	diff, _, ok := strings.Cut(rest, "```")
	if !ok {
		t.Fatal("the page shows no changes of cassandra.yaml")
	}
	var before, after strings.Builder
	for l := range strings.Lines(diff) {
		if l[0] != '+' {
			before.WriteString(l[1:])
		}
		if l[0] != '-' {
			after.WriteString(l[1:])
		}
	}
	if before.String() != shipped {
		t.Errorf("the page changes lines that Apache does not ship:\n%s", before.String())
	}
	folder := t.TempDir()
	path := filepath.Join(folder, "cassandra.yaml")
	text := "cluster_name: Test Cluster\n" + strings.ReplaceAll(after.String(), cassandra.DefaultRoot, folder)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	inst, findings, err := cassandra.Options{Roots: []string{folder}}.Read(path)
	if err != nil {
		t.Fatal(err)
	}
	if len(inst.Stores) != 1 || !inst.Stores[0].Manageable || len(inst.Stores[0].Ports) != 2 {
		t.Errorf("the agent sees the stores %+v", inst.Stores)
	}
	for _, f := range findings {
		if f.Severity != cassandra.Info && !slices.Contains([]string{"no-client-auth"}, f.Code) {
			t.Errorf("the agent says of the file: %s: %s", f.Code, f.Message)
		}
	}
}

func TestEachEnvironmentVariableStandsInTheReference(t *testing.T) {
	names, err := describe.Variables(root)
	if err != nil || len(names) == 0 {
		t.Fatal(names, err)
	}
	text := read(t)
	for _, n := range names {
		if !strings.Contains(text, "`"+n+"`") {
			t.Errorf("docs/reference/configuration.md does not say what %s is", n)
		}
	}
}
