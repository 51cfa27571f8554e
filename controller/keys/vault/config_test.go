package vault

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/config"
)

type file struct {
	Vault Config `yaml:"vault"`
}

func (f *file) Check(p *config.Problems) { f.Vault.Check(p) }

func load(t *testing.T, text string) (Config, []string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "c.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := config.Load(file{DefaultConfig()}, config.Options{Path: path, Environ: []string{}})
	var keys []string
	for _, p := range config.Of(err) {
		keys = append(keys, p.Key)
	}
	return f.Vault, keys
}

func TestConfigurationIsChecked(t *testing.T) {
	for text, want := range map[string][]string{
		"": nil,
		"vault: {address: 'https://v:8200', login: {method: token, secret: 'file:/t'}}":                                                                                                                                       nil,
		"vault: {address: 'https://v:8200', login: {method: cert, secret: 'file:/k', certificate: /c}}":                                                                                                                       nil,
		"vault: {address: 'https://v:8200', login: {method: token, secret: 'file:/t'}, cassandra_logins: [{cluster: prod, role: database/creds/csm-prod}, {cluster: tenants/a/clusters/prod, role: /eu/db/static-creds/x/}]}": nil,
		"vault: {cassandra_logins: [{cluster: prod, role: database/creds/csm-prod}]}":                                                                                                                                         {"vault.address"},
		"vault: {address: 'https://v:8200', login: {method: token, secret: 'file:/t'}, cassandra_logins: [{cluster: Prod, role: database/creds/x}, {cluster: a/b, role: secret/data/x}]}": {"vault.cassandra_logins[0].cluster",
			"vault.cassandra_logins[1].cluster", "vault.cassandra_logins[1].role"},
		"vault: {address: 'https://v:8200', login: {method: token, secret: 'file:/t'}, cassandra_logins: [{cluster: prod, role: database/creds/x}, {cluster: tenants/default/clusters/prod, role: database/creds/../y}]}": {"vault.cassandra_logins[1].cluster",
			"vault.cassandra_logins[1].role"},
		"vault: {login: {method: token}}":                                                  {"vault.address"},
		"vault: {address: 'http://v:8200', login: {method: token, secret: 'file:/t'}}":     {"vault.address"},
		"vault: {address: 'https://v:8200/v1', login: {method: token, secret: 'file:/t'}}": {"vault.address"},
		"vault: {address: 'https://v:8200'}":                                               {"vault.login.method"},
		"vault: {address: 'https://v:8200', login: {method: token, secret: hvs.abc}}":      {"vault.login.secret"},
		"vault: {address: 'https://v:8200', login: {method: approle}}": {"vault.login.secret",
			"vault.login.role"},
		"vault: {address: 'https://v:8200', login: {method: jwt, role: r, secret: 'env:J', wrapped: true, key: 'env:K'}}": {"vault.login.wrapped",
			"vault.login.certificate"},
		"vault: {address: 'https://v:8200', ca: ca.pem, namespace: root, timeout: 0s, cache_for: -1s, transit: '', login: {method: kubernetes, role: r}}": {"vault.ca",
			"vault.namespace", "vault.timeout", "vault.cache_for", "vault.transit"},
	} {
		if _, got := load(t, text); !slices.Equal(got, want) {
			t.Errorf("%s\n got %q\nwant %q", text, got, want)
		}
	}
	c, _ := load(t, "vault: {address: 'https://v:8200', namespace: /team/, login: {method: kubernetes, role: csm}}")
	if c.Login.Mount != "kubernetes" || c.Login.Secret != podToken || c.Namespace != "team" {
		t.Errorf("derived: %+v", c)
	}
}

func TestReferences(t *testing.T) {
	r, err := ParseReference("vault://kv/team/csm/cassandra#password")
	if err != nil || r != (Reference{"kv/team/csm/cassandra", "password"}) || r.String() != "vault://kv/team/csm/cassandra#password" {
		t.Errorf("%v %v", r, err)
	}
	for _, bad := range []string{"", "kv/a#b", "vault://kv#b", "vault://kv/a", "vault://kv/a#", "vault://kv/../sys/a#b",
		"vault://kv//a#b", "vault://kv/a?list=true#b", "vault://kv/%2e%2e/a#b"} {
		if _, err := ParseReference(bad); err == nil {
			t.Errorf("%q passed", bad)
		}
	}
}
