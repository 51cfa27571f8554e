//go:build linux && components

// Package database_test follows the guides on database roles, temporary access and access reviews on real rings, with a
// real controller, real agents and OpenLDAP. It takes minutes, so it runs only with CSM_TEST_FULL=1.
package database_test

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/rolering"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// Exit codes of csm.
const (
	invalid = 2
	refused = 3
	running = 9
	differs = 10
)

type harness struct {
	*rolering.System
	t *testing.T
}

func needsFullTier(t *testing.T) {
	tier.Full(t) // starts real rings
}

// start returns a connected ring with the table shop.orders, on which CSM may grant SELECT and MODIFY.
func start(t *testing.T, version string, o rolering.Options) harness {
	needsFullTier(t)
	release := ring.Releases[slices.IndexFunc(ring.Releases, func(r ring.Release) bool { return r.Version == version })]
	dist, err := release.Prepare(t.Context(), "../../../build/cassandra", false, func(s string) { t.Log(s) })
	if err != nil {
		t.Fatal(err)
	}
	o.Dir, o.Bin, o.Distribution = t.TempDir(), cmp.Or(o.Bin, programs.Dir(t)), dist
	h := harness{t: t}
	h.System, err = rolering.Start(t.Context(), o)
	t.Cleanup(h.Stop)
	h.must(err)
	replication := "{'class': 'NetworkTopologyStrategy', '" + strings.Join(o.Datacenters, "': 1, '") + "': 1}"
	h.cql("ALTER KEYSPACE system_auth WITH replication = "+replication, "CREATE KEYSPACE shop WITH replication = "+replication,
		"CREATE TABLE shop.orders (id int PRIMARY KEY)")
	h.must(h.Connect(t.Context()))
	h.cql("GRANT AUTHORIZE, SELECT, MODIFY ON KEYSPACE shop TO csm")
	h.must(h.Plane.Controllers[0].Admin(t.Context(), "second", filepath.Join(h.Dir, "second.pem")))
	return h
}

// run runs a subtest on the same system. Later ones build on it, so a failure ends the test.
func (h harness) run(name string, test func(harness)) {
	if !h.t.Run(name, func(t *testing.T) { test(harness{h.System, t}) }) {
		h.t.FailNow()
	}
}

func (h harness) must(err error) {
	h.t.Helper()
	if err != nil && h.Plane != nil {
		h.t.Log(h.Plane.Tails(8))
	}
	if err != nil {
		h.t.Fatal(err)
	}
}

func (h harness) eventually(ask func() error) {
	h.t.Helper()
	h.must(controllers.Eventually(h.t.Context(), rolering.Patience, ask))
}

func (h harness) cql(statements ...string) {
	h.t.Helper()
	h.must(h.Superuser(h.t.Context(), statements...))
}

func (h harness) csm(args ...string) string {
	h.t.Helper()
	out, err := h.CSM(h.t.Context(), args...)
	h.must(err)
	return out
}

// exits runs a command that must end with a code, and returns all that it printed.
func (h harness) exits(code int, args ...string) string {
	h.t.Helper()
	out, err := h.CSM(h.t.Context(), args...)
	if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.ExitCode() != code {
		h.t.Fatalf("csm %v: want exit code %d, got %v\n%s", args, code, err, out)
	}
	return err.Error()
}

func (h harness) contains(text string, parts ...string) {
	h.t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			h.t.Fatalf("%q is missing in:\n%s", part, text)
		}
	}
}

func (h harness) write(name, text string) string {
	h.t.Helper()
	h.must(os.WriteFile(filepath.Join(h.Dir, name), []byte(text), 0o600))
	return name
}

func (h harness) apply(file string) string {
	h.t.Helper()
	return h.csm("db", "apply", "-f", h.write("roles.yaml", file), "--yes", "--timeout", "3m")
}

// approve has a second person approve the request that a command's output names.
func (h harness) approve(output string) {
	h.t.Helper()
	id := regexp.MustCompile(`csm approval approve (\w+)`).FindStringSubmatch(output)
	if id == nil {
		h.t.Fatalf("no approval is named in:\n%s", output)
	}
	h.exits(refused, "approval", "approve", id[1], "--yes")
	h.csm("approval", "approve", id[1], "--yes", "--cert", "second.pem", "--key", "second.pem")
}

type role struct {
	State, Problem, LastUseTime string
	Identities                  []string
	Proofs                      []struct{ Datacenter, EndTime string }
}

// await returns a role once it is as wanted.
func (h harness) await(name string, want func(role) bool) (r role) {
	h.t.Helper()
	h.eventually(func() error {
		out, err := h.CSM(h.t.Context(), "db", "roles", name, "-o", "json")
		r = role{}
		if err := errors.Join(err, json.Unmarshal([]byte(out), &r)); err != nil || want(r) {
			return err
		}
		return fmt.Errorf("the role is still %s", out)
	})
	return r
}

func is(state string) func(role) bool { return func(r role) bool { return r.State == state } }

// certificate issues a client certificate with a SPIFFE ID.
func (h harness) certificate(uri string) (tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	h.must(err)
	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
	h.must(err)
	h.write("client.csr", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: csr})))
	out := filepath.Join(h.t.TempDir(), "client.pem")
	if _, err := h.CSM(h.t.Context(), "certificate", "issue", "--csr", "client.csr", "--ca", "root", "--uri", uri, "--out", out); err != nil {
		return tls.Certificate{}, err
	}
	chain, err := os.ReadFile(out)
	h.must(err)
	der, err := x509.MarshalPKCS8PrivateKey(key)
	h.must(err)
	return tls.X509KeyPair(chain, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
}

// client logs in with a certificate, and with a password if the ring needs one.
func client(n *ring.Node, certificate tls.Certificate, user, password string) *gocql.ClusterConfig {
	c := rolering.Client(n)
	c.Authenticator = gocql.PasswordAuthenticator{Username: user, Password: password}
	c.SslOpts = &gocql.SslOptions{Config: &tls.Config{InsecureSkipVerify: true, Certificates: []tls.Certificate{certificate}}}
	return c
}

// reader opens a session that must be able to read.
func (h harness) reader(c *gocql.ClusterConfig) (s *gocql.Session) {
	h.t.Helper()
	h.eventually(func() (err error) { s, err = c.CreateSession(); return err })
	h.t.Cleanup(func() { go s.Close() }) // it may never return
	h.eventually(func() error { return h.read(s) })
	return s
}

func (h harness) readerAs(n *ring.Node, uri string) *gocql.Session {
	h.t.Helper()
	certificate, err := h.certificate(uri)
	h.must(err)
	return h.reader(client(n, certificate, "", ""))
}

func (h harness) read(s *gocql.Session) error {
	return s.Query("SELECT id FROM shop.orders").ExecContext(h.t.Context())
}

// isRefused does not wait: once CSM says that a role has ended, the very next statement must fail.
func (h harness) isRefused(s *gocql.Session) {
	h.t.Helper()
	err := h.read(s)
	if errors.Is(err, gocql.ErrNoConnections) { // the agent has closed it, and the driver cannot log in again
		return
	}
	if answer, ok := errors.AsType[gocql.RequestError](err); !ok || answer.Code() != gocql.ErrCodeUnauthorized {
		h.t.Fatalf("the open session is not refused: %v", err)
	}
}

// documented returns the first block of a language in a guide.
func (h harness) documented(guide, language string) string {
	h.t.Helper()
	text, err := os.ReadFile("../../../docs/guides/" + guide)
	h.must(err)
	return regexp.MustCompile("(?s)```" + language + "\n(.*?)```").FindStringSubmatch(string(text))[1]
}
