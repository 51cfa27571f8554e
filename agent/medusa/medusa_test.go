//go:build unix

package medusa_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/agent/medusa"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

func TestMedusaIsFoundByItsFileOrItsProgram(t *testing.T) {
	for file, want := range map[string]bool{
		"etc/medusa/medusa.ini":         true,
		"opt/venv/bin/medusa":           true,
		"etc/medusa/medusa-example.ini": false,
		"opt/venv/bin/medusa/README":    false,
		"opt/other/bin/medusa":          false,
	} {
		root := t.TempDir()
		if err := os.MkdirAll(filepath.Dir(filepath.Join(root, file)), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(root, file), nil, 0); err != nil {
			t.Fatal(err)
		}

		if got := medusa.IsInstalled(filepath.Join(root, medusa.DefaultConfig), filepath.Join(root, "opt/venv/bin")); got != want {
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
		bundle := t.TempDir()
		must(t, os.WriteFile(filepath.Join(bundle, "cert"), nil, 0o600))

		c.want.IsRead = true
		if got := read(t, strings.ReplaceAll(c.file, "/b/", bundle+"/")).Facts(); !proto.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

const stores = "/tls"

func read(t *testing.T, text string) medusa.Config {
	t.Helper()
	path := filepath.Join(t.TempDir(), "medusa.ini")
	must(t, os.WriteFile(path, []byte(text), 0o600))

	c, err := medusa.Read(path, stores)
	must(t, err)
	return c
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
