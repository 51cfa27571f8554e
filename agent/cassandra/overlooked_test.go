package cassandra_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/cassandra/cassandratest"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func TestACertificateThatCassandraOverlooksIsReported(t *testing.T) {
	dir := t.TempDir()
	one, two := certificate.EncodePEM(cassandratest.NewCA(t, "one").Root), certificate.EncodePEM(cassandratest.NewCA(t, "two").Root)
	config := `cluster_name: c
listen_address: 127.0.0.1
server_encryption_options:
  internode_encryption: all
  keystore: ` + dir + `/ks.pem
  truststore: ` + dir + `/ts.pem
  ssl_context_factory: {class_name: org.apache.cassandra.security.PEMBasedSslContextFactory}
`
	path := filepath.Join(dir, "cassandra.yaml")
	for text, want := range map[string]int{string(one) + string(two): 0, string(bytes.TrimSpace(one)) + string(two): 1} {
		for name, data := range map[string]string{path: config, filepath.Join(dir, "ts.pem"): text} {
			if err := os.WriteFile(name, []byte(data), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		i, _, err := cassandra.Options{Roots: []string{dir}}.Read(path)
		if err != nil {
			t.Fatal(err)
		}
		n := 0
		for _, f := range i.Findings {
			if f.Code == "truststore-overlooked" && strings.Contains(f.Message, "1 of the certificates") && !f.Blocks {
				n++
			}
		}
		if n != want {
			t.Errorf("%d findings, want %d: %+v", n, want, i.Findings)
		}
	}
}
