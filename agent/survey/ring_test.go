//go:build linux && components

package survey_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/agent/survey"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/test/harness/handmade"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

const patience = 3 * time.Minute

// grants are the statements of docs/guides/agent.md.
var grants = []string{
	`CREATE ROLE csm_agent WITH PASSWORD = 'agent-password' AND LOGIN = true`,
	`GRANT SELECT ON system_views.clients TO csm_agent`,
	`GRANT SELECT ON system_views.streaming TO csm_agent`,
	`GRANT SELECT ON system_views.repairs TO csm_agent`,
	`GRANT SELECT ON system_distributed.view_build_status TO csm_agent`,
}

type realRing struct {
	t    *testing.T
	ca   *handmade.CA
	ring *ring.Ring
	ctx  context.Context
}

// startRing starts a node for each data centre that is named, with their tokens around the ring in that order.
func startRing(t *testing.T, passwords bool, datacenters ...string) *realRing {
	t.Helper()
	if testing.Short() {
		t.Skip("a real Cassandra ring is left out of -short runs")
	}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	t.Cleanup(cancel)
	dist, err := ring.Prepare(ctx, "../../build/cassandra/"+ring.Version, false, func(s string) { t.Log(s) })
	if err != nil {
		t.Fatal(err)
	}
	loopback, err := process.Claim(120, len(datacenters), ring.StoragePort, ring.NativePort)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(loopback.Release)
	o := ring.Options{Dir: t.TempDir(), Cluster: "survey-test", Passwords: passwords, PlaintextClients: true, Datacenters: datacenters}
	for i := range datacenters {
		o.Addresses = append(o.Addresses, loopback.Host(i+1))
	}
	r, err := ring.New(dist, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.Kill)
	ca := handmade.New(t)
	for _, n := range r.Nodes {
		ca.Equip(n)
	}
	if err := r.Start(ctx); err != nil {
		t.Fatal(err)
	}
	return &realRing{t: t, ca: ca, ring: r, ctx: ctx}
}

func (r *realRing) tls() *tls.Config {
	pool := x509.NewCertPool()
	pool.AddCert(r.ca.Root())
	return &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS12}
}

// open connects to a node as the agent does.
func (r *realRing) open(n int, encrypted bool, user, password string) (*cql.Conn, error) {
	o := cql.Options{Address: netip.AddrPortFrom(r.ring.Nodes[n].Address, ring.NativePort).String(), Username: user,
		Password: []byte(password)}
	if encrypted {
		o.TLS = r.tls()
		o.TLS.ServerName = r.ring.Nodes[n].Address.String()
	}
	ctx, cancel := context.WithTimeout(r.ctx, 20*time.Second)
	defer cancel()
	return cql.Open(ctx, o)
}

// application is a client of the ring with the project's driver, connected to one node.
func (r *realRing) application(n int, encrypted bool, user, password string) *gocql.Session {
	r.t.Helper()
	c := gocql.NewCluster(r.ring.Nodes[n].Address.String())
	c.ProtoVersion, c.Timeout, c.ConnectTimeout, c.NumConns = 5, 20*time.Second, 20*time.Second, 1
	c.DisableInitialHostLookup, c.Metadata.CacheMode = true, gocql.Disabled
	if user != "" {
		c.Authenticator = gocql.PasswordAuthenticator{Username: user, Password: password}
	}
	if encrypted {
		c.SslOpts = &gocql.SslOptions{Config: r.tls(), EnableHostVerification: true}
	}
	var last error
	for end := time.Now().Add(patience); time.Now().Before(end); time.Sleep(500 * time.Millisecond) {
		s, err := c.CreateSession()
		if err == nil {
			r.t.Cleanup(func() { go s.Close() })
			return s
		}
		last = err
	}
	r.t.Fatalf("no application can connect: %v", last)
	return nil
}

// eventually retries until do succeeds, because a new ring needs time to settle.
func (r *realRing) eventually(what string, do func() error) {
	r.t.Helper()
	var last error
	for end := time.Now().Add(patience); time.Now().Before(end); time.Sleep(300 * time.Millisecond) {
		if last = do(); last == nil {
			return
		}
	}
	r.t.Fatalf("%s: %v", what, last)
}

func TestARealRingAsARoleThatMayOnlyReadIt(t *testing.T) {
	r := startRing(t, true, "dc1", "dc1", "dc2", "dc2")
	admin := r.application(0, true, "cassandra", "cassandra")
	// Roles are read at LOCAL_QUORUM, so replicate them as any ring with several data centres does.
	const roles = `ALTER KEYSPACE system_auth WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 2, 'dc2': 2}`
	for _, s := range append([]string{roles},
		append(slices.Clone(grants), `CREATE ROLE stranger WITH PASSWORD = 'stranger' AND LOGIN = true`,
			`CREATE KEYSPACE lonely WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 1}`)...) {
		r.eventually(s, func() error {
			err := admin.Query(s).ExecContext(r.ctx)
			if err != nil && strings.Contains(err.Error(), "already exists") {
				return nil
			}
			return err
		})
	}
	r.application(0, false, "cassandra", "cassandra") // a plaintext client that stays connected

	var conn *cql.Conn
	r.eventually("the agent logs in", func() (err error) {
		conn, err = r.open(0, true, "csm_agent", "agent-password")
		return err
	})
	defer conn.Close()

	t.Run("clients, without the agent itself", func(t *testing.T) {
		f, err := survey.Clients(r.ctx, conn, nil)
		if err != nil {
			t.Fatal(err)
		}
		if f.Plaintext == 0 || f.Encrypted == 0 || len(f.Seen) != 2 || f.Seen[0].Tls != "" ||
			!strings.HasPrefix(f.Seen[1].Tls, "TLSv1.") || f.Seen[0].User != "cassandra" || f.Seen[0].Protocol != 5 {
			t.Errorf("%v", f)
		}
		if len(f.PlaintextClients) != 1 ||
			f.PlaintextClients[0].Address != "127.0.0.1" && !strings.HasPrefix(f.PlaintextClients[0].Address, "127.") {
			t.Errorf("plaintext: %v", f.PlaintextClients)
		}
	})

	t.Run("a keyspace as shipped is asked for what each range answers", func(t *testing.T) {
		// The range of node 2 has its replicas on nodes 2, 3 and 4: from dc1 it is unavailable at LOCAL_QUORUM, though all are up.
		const refused = `SELECT view_name FROM system_distributed.view_build_status WHERE token(keyspace_name, view_name) > %d AND token(keyspace_name, view_name) <= %d LIMIT 1`
		f := r.told(conn, "", "QUORUM ok, ALL ok", "QUORUM ok, ALL ok", "QUORUM ok, ALL ok")
		token := f.Probes[0].Token
		if _, _, err := conn.Query(r.ctx, fmt.Sprintf(refused, token-1, token), cql.LocalQuorum, 1); err == nil ||
			!strings.Contains(err.Error(), "unavailable") {
			t.Errorf("LOCAL_QUORUM of a range with one replica here: %v", err)
		}
		if !slices.Contains(f.SingleReplica, "lonely") || slices.Contains(f.SingleReplica, "system_distributed") {
			t.Errorf("%v", f.SingleReplica)
		}
	})

	t.Run("what is under way", func(t *testing.T) {
		if works, err := survey.Works(r.ctx, conn); err != nil || len(works) != 0 {
			t.Errorf("at rest: %v %v", works, err)
		}
	})

	t.Run("plaintext to one's own host works too", func(t *testing.T) {
		c, err := r.open(0, false, "csm_agent", "agent-password")
		if err != nil {
			t.Fatal(err)
		}
		c.Close()
	})

	t.Run("a wrong password, no user, no grant", func(t *testing.T) {
		if _, err := r.open(0, true, "csm_agent", "wrong"); !fault.HasReason(err, "cql-login-refused") {
			t.Errorf("a wrong password: %v", err)
		}
		if _, err := r.open(0, true, "", ""); !fault.HasReason(err, "cql-no-login") {
			t.Errorf("no user: %v", err)
		}
		c, err := r.open(0, true, "stranger", "stranger")
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if _, err := survey.Clients(r.ctx, c, nil); !fault.HasReason(err, "cql-not-granted") {
			t.Errorf("no grant: %v", err)
		}
		if f, err := survey.Ring(r.ctx, c, ""); err != nil || f.Reason != "cql-not-granted" || len(f.Probes) != 0 {
			t.Errorf("no grant: %v %v", f, err)
		}
		if _, err := survey.Ring(r.ctx, conn, "load.none"); !fault.HasReason(err, "cql-no-table") {
			t.Errorf("a table that is not there: %v", err)
		}
	})

	t.Run("each keyspace is asked for what it can answer", func(t *testing.T) {
		for keyspace, c := range map[string]struct{ replicas, near, far string }{
			"both":     {"'dc1': 2, 'dc2': 2", "LOCAL_QUORUM ok, QUORUM ok, ALL ok", "QUORUM ok, ALL ok"},
			"here":     {"'dc1': 2", "LOCAL_QUORUM ok, QUORUM ok, ALL ok", ""},
			"toomany":  {"'dc1': 3, 'dc2': 1", "LOCAL_QUORUM ok, QUORUM ok", "QUORUM ok"},
			"hopeless": {"'dc1': 7", "", ""},
		} {
			for _, s := range []string{`CREATE KEYSPACE IF NOT EXISTS ` + keyspace +
				` WITH replication = {'class': 'NetworkTopologyStrategy', ` + c.replicas + `}`,
				`CREATE TABLE IF NOT EXISTS ` + keyspace + `.t (a text, b int, c int, PRIMARY KEY ((a, b), c))`,
				`GRANT SELECT ON ` + keyspace + `.t TO csm_agent`} {
				r.eventually(s, func() error { return admin.Query(s).ExecContext(r.ctx) })
			}
			r.told(conn, keyspace+".t", c.near, c.far, c.far)
		}
	})

	t.Run("members that are gone are missed at each level that needs them", func(t *testing.T) {
		r.ring.Nodes[2].Kill()
		r.ring.Nodes[3].Kill()
		r.told(conn, "both.t", "LOCAL_QUORUM ok, QUORUM no, ALL no", "QUORUM no, ALL no", "QUORUM no, ALL no")
	})
}

// told surveys the ring until the other nodes, in order, give the wanted answers. A changed ring needs time to settle.
func (r *realRing) told(conn *cql.Conn, table string, want ...string) (f *agentv1.HealthFacts) {
	r.t.Helper()
	r.eventually("ranges of "+table, func() (err error) {
		if f, err = survey.Ring(r.ctx, conn, table); err != nil {
			return err
		}
		if len(f.Probes) != len(want) {
			return errors.New(f.String())
		}
		slices.SortFunc(f.Probes, func(a, b *agentv1.RangeProbe) int { return slices.Compare(a.Address, b.Address) })
		for i, p := range f.Probes {
			var got []string
			for _, a := range p.Answers {
				got = append(got, a.Consistency+map[bool]string{true: " ok", false: " no"}[a.Ok])
			}
			if strings.Join(got, ", ") != want[i] {
				return fmt.Errorf("node %d: want %q: %s", i+2, want[i], f)
			}
		}
		return nil
	})
	return f
}

func TestARealCassandraThatAsksForNoLogin(t *testing.T) {
	tier.Full(t) // a Cassandra of its own for one question
	r := startRing(t, false, "dc1")
	app := r.application(0, false, "", "")
	if err := app.Query(`SELECT key FROM system.local`).ExecContext(r.ctx); err != nil {
		t.Fatal(err)
	}
	conn, err := r.open(0, true, "", "")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	f, err := survey.Clients(r.ctx, conn, nil)
	if err != nil || f.Plaintext == 0 || f.Encrypted != 0 || f.PlaintextClients[0].User != "anonymous" {
		t.Errorf("%v %v", f, err)
	}
	h, err := survey.Ring(r.ctx, conn, "")
	if err != nil || len(h.Probes) != 0 || h.Unprobed != "" {
		t.Errorf("%v %v", h, err)
	}

}
