package keyspace

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/config"
)

type file struct {
	Ledger Config `yaml:"ledger"`
}

func (f *file) Check(p *config.Problems) { f.Ledger.Check(p) }

func load(t *testing.T, section string) (Config, error) {
	path := filepath.Join(t.TempDir(), "controller.yaml")
	if err := os.WriteFile(path, []byte("ledger: {"+section+"}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := config.Load(file{DefaultConfig()}, config.Options{Path: path, Environ: []string{}})
	return f.Ledger, err
}

func TestHostsAndReplicationAreCompleted(t *testing.T) {
	c, err := load(t, `kind: cassandra, hosts: [db1.example.net, "db2:9142", "2001:db8::1", "[2001:db8::2]"], datacenter: "O'Hare",
		tls: {cluster: prod}`)
	if want := []string{"db1.example.net:9042", "db2:9142", "[2001:db8::1]:9042", "[2001:db8::2]:9042"}; err != nil ||
		!reflect.DeepEqual(c.Hosts, want) {
		t.Fatalf("hosts are %v: %v", c.Hosts, err)
	}
	if cql := New(c).CQL()[0]; !strings.HasSuffix(cql, `'O''Hare': 3}`) {
		t.Errorf("the keyspace is created by %s", cql)
	}
}

func TestMistakesNameTheirKey(t *testing.T) {
	const ring = "hosts: [db], datacenter: dc1, "
	const secured = ring + "tls: {cluster: prod}, "
	for section, key := range map[string]string{
		"kind: postgres":  "ledger.kind",
		"kind: cassandra": "ledger.hosts",
		"datacenter: dc1": "ledger.hosts",
		`hosts: ["cql://ada:hunter2@db"], datacenter: dc1, tls: {disabled: true}`: "ledger.hosts[0]",
		`hosts: ["db1,db2"], datacenter: dc1, tls: {disabled: true}`:              "ledger.hosts[0]",
		`hosts: ["db:0"], datacenter: dc1, tls: {disabled: true}`:                 "ledger.hosts[0]",
		"hosts: [db], tls: {disabled: true}":                                      "ledger.datacenter",
		secured + "keyspace: system_auth":                                         "ledger.keyspace",
		secured + `keyspace: 'a"; DROP'`:                                          "ledger.keyspace",
		secured + "replication: {dc2: 3}":                                         "ledger.replication",
		secured + "replication: {dc1: 0}":                                         "ledger.replication",
		secured + "username: csm":                                                 "ledger.password",
		secured + "username: csm, password: hunter2":                              "ledger.password",
		secured + "timeout: 5ms":                                                  "ledger.timeout",
		ring + "kind: cassandra":                                                  "ledger.tls",
		ring + "tls: {disabled: true, cluster: prod}":                             "ledger.tls.disabled",
		ring + "tls: {cluster: acme/prod}":                                        "ledger.tls.cluster",
		ring + "tls: {ca: ca.pem}":                                                "ledger.tls.ca",
		ring + "tls: {cluster: prod, ca: /ca.pem}":                                "ledger.tls.ca",
		ring + "tls: {ca: /ca.pem, key: /key.pem}":                                "ledger.tls.certificate",
		ring + "tls: {authority: root, certificate: /c.pem}":                      "ledger.tls.certificate",
	} {
		if _, err := load(t, section); err == nil || !strings.Contains(err.Error(), key) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: got %v, want a problem of %s", section, err, key)
		}
	}
}
