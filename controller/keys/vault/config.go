package vault

import (
	"fmt"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/config"
)

// Config is the section vault of controller.yaml. Without Address the controller uses no Vault.
type Config struct {
	// Address of Vault or OpenBao, `https://vault.example.net:8200`.
	Address string `yaml:"address"`
	// PEM file with the CA certificates that verify Vault's certificate. Default: those of the operating system.
	CA string `yaml:"ca"`
	// Namespace that holds everything below. The controller refuses a server that has no namespaces, because such a
	// server would answer from its root.
	Namespace string `yaml:"namespace"`
	// How the controller logs in.
	Login Login `yaml:"login"`
	// Time limit of one call, retries included, 100ms to 1m.
	Timeout time.Duration `yaml:"timeout"`
	// How long a secret that was read stays in use while Vault does not answer. 0: not at all.
	CacheFor time.Duration `yaml:"cache_for"`
	// Path under which the transit engine is mounted.
	Transit string `yaml:"transit"`
	// Folder of a key/value engine where issued certificates are stored for applications, as `FOLDER/TENANT/NAME`, for
	// example `secret/csm/certificates`. Default: nowhere.
	Certificates string `yaml:"certificates"`
	// Roles of the database engine from which agents get the logins by which they read Cassandra (`cql: {login: vault}` in agent.yaml).
	CassandraLogins []CassandraLogin `yaml:"cassandra_logins"`
}

// Login configures how the controller authenticates to Vault.
type Login struct {
	// `token`, `approle`, `kubernetes`, `jwt` or `cert`.
	Method string `yaml:"method"`
	// Path under which the method is mounted. Default: the name of the method.
	Mount string `yaml:"mount"`
	// Role to log in with. For `approle` its role ID. `cert` does not need it.
	Role string `yaml:"role"`
	// Where the secret is. `token`: the token. `approle`: the secret ID. `jwt` and `kubernetes`: the signed token; for
	// `kubernetes` it defaults to that of the pod. `cert`: the private key, unless `key` names it. It is read again at
	// each login.
	Secret config.Reference `yaml:"secret"`
	// `true`: the secret ID is response-wrapped. The controller unwraps it once and keeps it in memory, so each start needs a new one.
	Wrapped bool `yaml:"wrapped"`
	// PEM file of a TLS client certificate. `cert` logs in with it. With any other method it is for a Vault that
	// requires client certificates.
	Certificate string `yaml:"certificate"`
	// Where the private key of `certificate` is. Default: `secret` for `cert`, else the file of the certificate.
	Key config.Reference `yaml:"key"`
}

// DefaultConfig returns a Config with all defaults set.
func DefaultConfig() Config {
	return Config{Timeout: 5 * time.Second, CacheFor: 24 * time.Hour, Transit: "transit"}
}

// podToken is where Kubernetes puts the token of a pod's service account.
const podToken config.Reference = "file:/var/run/secrets/kubernetes.io/serviceaccount/token"

const (
	minTimeout = 100 * time.Millisecond
	maxTimeout = time.Minute
	maxCache   = 30 * 24 * time.Hour
)

// Methods are the values of login.method.
var Methods = []string{"token", "approle", "kubernetes", "jwt", "cert"}

// Check adds the section's errors to p, and fills in the defaults that depend on other keys.
func (c *Config) Check(p *config.Problems) {
	if c.Address == "" {
		if c.Login.Method != "" || c.Namespace != "" || c.CA != "" || len(c.CassandraLogins) > 0 {
			p.Add("vault.address", "is needed for the other keys of this group", "for example https://vault.example.net:8200")
		}
		return
	}
	if u, err := url.Parse(c.Address); err != nil || u.Scheme != "https" || u.Host == "" || u.User != nil ||
		strings.Trim(u.Path, "/") != "" || u.RawQuery != "" {
		p.Add("vault.address", "is not the address of a server over TLS",
			"write https://, a host name and a port, for example https://vault.example.net:8200")
	}
	if c.CA != "" && !filepath.IsAbs(c.CA) {
		p.Add("vault.ca", fmt.Sprintf("%.80q is not an absolute path", c.CA), "for example ca: /etc/csm/vault-ca.pem")
	}
	if c.Namespace = strings.Trim(c.Namespace, "/"); c.Namespace == "root" {
		p.Add("vault.namespace", "root is not a namespace", "leave it out")
	}
	if c.Timeout < minTimeout || c.Timeout > maxTimeout {
		p.Add("vault.timeout", fmt.Sprintf("%s is not between %s and %s", c.Timeout, minTimeout, maxTimeout), "for example 5s")
	}
	if c.CacheFor < 0 || c.CacheFor > maxCache {
		p.Add("vault.cache_for", fmt.Sprintf("%s is not between 0 and %s", c.CacheFor, maxCache), "for example 24h")
	}
	if c.Certificates = strings.Trim(c.Certificates, "/"); c.Certificates != "" && !strings.Contains(c.Certificates, "/") {
		p.Add("vault.certificates", "names no folder inside of an engine", "for example secret/csm/certificates")
	}
	if c.Transit = strings.Trim(c.Transit, "/"); c.Transit == "" {
		p.Add("vault.transit", "is empty", "give the path of the transit engine, or leave the key out")
	}
	c.checkLogins(p)
	c.Login.check(p)
}

func (l *Login) check(p *config.Problems) {
	if !slices.Contains(Methods, l.Method) {
		p.Add("vault.login.method", fmt.Sprintf("%.40q is not a login method", l.Method), "use "+strings.Join(Methods, ", "))
		return
	}
	if l.Mount = strings.Trim(l.Mount, "/"); l.Mount == "" {
		l.Mount = l.Method
	}
	if l.Method == "kubernetes" && l.Secret == "" {
		l.Secret = podToken
	}
	if l.Method == "cert" && l.Key == "" {
		l.Key = l.Secret
	}
	if l.Secret == "" && l.Method != "cert" {
		p.Add("vault.login.secret", "is needed for the method "+l.Method, "write file:/path, env:NAME or credential:NAME")
	}
	if l.Role == "" && l.Method != "token" && l.Method != "cert" {
		p.Add("vault.login.role", "is needed for the method "+l.Method, "give the role; for approle its role ID")
	}
	if l.Wrapped && l.Method != "approle" {
		p.Add("vault.login.wrapped", "only secret IDs of approle can be wrapped", "leave it out")
	}
	if l.Certificate == "" && (l.Method == "cert" || l.Key != "") {
		p.Add("vault.login.certificate", "is needed for the method cert and for vault.login.key",
			"name the PEM file of the client certificate")
	}
}
