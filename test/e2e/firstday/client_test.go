//go:build linux && components

package firstday

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"net/netip"
	"path/filepath"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/test/harness/manual"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

// path returns a file in the folder where commands are typed.
func (m *machine) path(name string) string { return filepath.Join(m.ring.Nodes[0].Dir, name) }

func (m *machine) issueClientCertificate() {
	for line := range strings.Lines(manual.Read(m.t, "start/trial.md").Section(m.t, "Connect").Blocks("sh")[0].Text) {
		m.open(line).exits(0)
	}
}

func (m *machine) savedPassword(role string) string {
	type login struct{ Role, Password string }
	var saved struct {
		Superuser    login
		Applications []login
	}
	must(m.t, json.Unmarshal([]byte(readStores(m.t, m.path("dev-passwords.json"))), &saved))
	for _, l := range append(saved.Applications, saved.Superuser) {
		if l.Role == role {
			return l.Password
		}
	}
	m.t.Fatalf("no password of %s was saved", role)
	return ""
}

func (m *machine) clientTLS() *tls.Config {
	own, err := tls.LoadX509KeyPair(m.path("me.pem"), m.path("me.key"))
	must(m.t, err)
	return &tls.Config{Certificates: []tls.Certificate{own}, RootCAs: m.trust(x509.NewCertPool(), m.path("root.pem")),
		ServerName: m.ring.Nodes[0].Address.String()}
}

func (m *machine) logIn(role, password string) (*cql.Conn, error) {
	ctx, cancel := context.WithTimeout(m.t.Context(), patience)
	defer cancel()
	c, err := cql.Open(ctx, cql.Options{Address: netip.AddrPortFrom(m.ring.Nodes[0].Address, ring.NativePort).String(), Username: role,
		Password: []byte(password), TLS: m.clientTLS()})
	if err == nil {
		m.t.Cleanup(c.Close)
	}
	return c, err
}

// until waits for a condition.
func (m *machine) until(what string, holds func() bool) {
	m.t.Helper()
	for limit := time.After(patience); !holds(); {
		select {
		case <-limit:
			m.t.Fatalf("still waiting for %s", what)
		case <-time.After(time.Second):
		}
	}
}

// eventually repeats a command until it prints a text.
func (m *machine) eventually(command, text string) {
	m.t.Helper()
	m.until(text, func() bool { return strings.Contains(m.open(command).exits(0), text) })
}
