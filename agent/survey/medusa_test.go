package survey_test

import (
	"os"
	"path/filepath"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/agent/survey"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

func TestMedusaIsFoundByItsFileOrItsProgram(t *testing.T) {
	for file, want := range map[string]bool{
		"etc/medusa/medusa.ini":         true,
		"usr/local/bin/medusa":          true,
		"opt/venv/bin/medusa":           true,
		"etc/medusa/medusa-example.ini": false,
		"usr/bin/medusa/README":         false,
		"opt/other/bin/medusa":          false,
	} {
		root := t.TempDir()
		if err := os.MkdirAll(filepath.Dir(filepath.Join(root, file)), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(root, file), nil, 0); err != nil {
			t.Fatal(err)
		}

		if got := survey.HasMedusa(root, "/opt/venv/bin"); got != want {
			t.Errorf("with %s: got %t, want %t", file, got, want)
		}
	}
}

func TestMedusasFileSaysHowItReachesCassandra(t *testing.T) {
	const bundle = "[cassandra]\ncql_k8s_secrets_path = /b/\ncertfile = /b/ca.crt\nusercert = /b/cert\n"

	for name, c := range map[string]struct {
		file string
		want *agentv1.MedusaFacts
	}{
		"the example":      {"[cassandra]\n;certfile = /ca.crt\n[storage]\ncertfile = /s3.crt\n", &agentv1.MedusaFacts{}},
		"the default role": {"[cassandra]\r\nCQL_Username: cassandra\r\n", &agentv1.MedusaFacts{UsesDefaultRole: true}},
		"its own files":    {"[cassandra]\ncertfile=/ca.crt\nusercert=/b/cert\nnodetool_username=me\n", &agentv1.MedusaFacts{HasTls: true}},
		"a bundle":         {bundle + "cql_username = cassandra\n", &agentv1.MedusaFacts{HasBundle: true, HasTls: true}},
		"a deleted bundle": {"[cassandra]\ncql_k8s_secrets_path = /gone/\nusercert = /gone/cert\n", &agentv1.MedusaFacts{}},
		"a bundle with JMX": {bundle + "nodetool_password_file_path = /b/jmxremote.password\n",
			&agentv1.MedusaFacts{HasBundle: true, HasTls: true, HasJmxLogin: true}},
		"an earlier login to JMX": {bundle + "nodetool_password_file_path = /etc/jmxremote.password\n",
			&agentv1.MedusaFacts{HasBundle: true, HasTls: true}},
		"the agent's login to JMX": {"[cassandra]\nnodetool_password_file_path = /tls/csm-jmxremote.password\n",
			&agentv1.MedusaFacts{HasJmxLogin: true}},
	} {
		root := t.TempDir()
		for file, text := range map[string]string{"etc/medusa/medusa.ini": c.file, "b/cert": ""} {
			if err := os.MkdirAll(filepath.Dir(filepath.Join(root, file)), 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(root, file), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}

		c.want.IsRead = true
		if got := survey.ReadMedusa(root, ""); !proto.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}

	if got := survey.ReadMedusa(t.TempDir(), ""); got != nil {
		t.Errorf("without Medusa: got %v, want nil", got)
	}
}
