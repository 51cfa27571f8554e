//go:build linux && components

// Package repairs shows on real Cassandra what the gates assume of a repair: a reload does not end it, and the agent sees who takes part.
package repairs

import (
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/survey"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/handmade"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// At one megabit a second, half of these rows stream for minutes.
const rows, rowBytes = 400, 100 << 10

type pair struct {
	*testing.T
	*ring.Ring
	ca  *handmade.CA
	tls *tls.Config
}

func TestARepairSurvivesNewCertificatesAtBothEnds(t *testing.T) {
	tier.Full(t)
	for _, release := range []ring.Release{ring.Oldest, ring.Previous, {Version: ring.Version}, ring.Newest} {
		t.Run(release.Version, func(t *testing.T) {
			p := startPair(t, release)
			p.writeToOneReplica()
			p.onBoth("setstreamthroughput", "1")

			repaired := make(chan error, 1)
			go func() {
				_, err := p.Nodes[0].RunNodetool(t.Context(), "repair", "--full", "shop")
				repaired <- err
			}()
			p.awaitStream()

			if release != ring.Oldest { // it has no such tables
				p.checkWorks()
			}
			for _, n := range p.Nodes {
				p.renew(n)
			}

			p.awaitStream()
			p.onBoth("setstreamthroughput", "0")
			p.must(<-repaired)

			if got := p.nodetool(p.Nodes[1], "repair", "--full", "--preview", "shop"); !strings.Contains(got, "in sync") {
				t.Errorf("a second repair: got %q, want the data in sync", got)
			}
		})
	}
}

func (p pair) must(err error) {
	if err != nil {
		p.Helper()
		p.Fatalf("got the error %v, want none", err)
	}
}

func startPair(t *testing.T, release ring.Release) pair {
	p := pair{T: t, ca: handmade.New(t)}
	own, roots := p.ca.Client("test")
	p.tls = &tls.Config{Certificates: []tls.Certificate{own}, RootCAs: roots}

	dist, err := release.Prepare(t.Context(), "../../../build/cassandra", false, func(text string) { t.Log(text) })
	p.must(err)
	hosts, err := process.Claim(60, 2, ring.StoragePort, ring.NativePort)
	p.must(err)
	t.Cleanup(hosts.Release)

	p.Ring, err = ring.New(dist, ring.Options{Dir: t.TempDir(), Cluster: "repairs", Formats: []string{"PKCS12"},
		Addresses: []netip.Addr{hosts.Host(1), hosts.Host(2)}})
	p.must(err)
	t.Cleanup(p.Kill)

	for _, n := range p.Nodes {
		p.ca.Equip(n)
	}
	p.must(p.Start(t.Context()))
	p.must(p.WaitUp(t.Context()))
	return p
}

func (p pair) nodetool(n *ring.Node, args ...string) string {
	out, err := n.RunNodetool(p.Context(), args...)
	p.must(err)
	return out
}

func (p pair) onBoth(args ...string) {
	for _, n := range p.Nodes {
		p.nodetool(n, args...)
	}
}

// writeToOneReplica leaves each row on one of its two replicas.
func (p pair) writeToOneReplica() {
	session, err := plainring.NewDriver(p.tls, p.Hosts()...).CreateSession()
	p.must(err)
	defer session.Close()
	run := func(statement string, values ...any) {
		p.must(session.Query(statement, values...).Consistency(gocql.All).Exec())
	}

	run(`CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 1}`)
	run(`CREATE TABLE shop.files (id int PRIMARY KEY, content blob)`)
	content := make([]byte, rowBytes)
	for id := range rows {
		rand.Read(content)
		run(`INSERT INTO shop.files (id, content) VALUES (?, ?)`, id, content)
	}

	// Rows that both have keep Cassandra from sending whole SSTables, which have a throttle of their own.
	run(`ALTER KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 2}`)
	for id := range 50 {
		run(`INSERT INTO shop.files (id) VALUES (?)`, rows+id)
	}
	p.onBoth("flush", "shop")
	p.onBoth("compact", "shop")
}

func (p pair) awaitStream() {
	p.Helper()
	p.must(controllers.Eventually(p.Context(), time.Minute, func() error {
		out := p.nodetool(p.Nodes[1], "netstats")
		works, err := cassandra.ParseNetstats(out)
		if err == nil && (!hasDetail(works, "streams of Repair ") || !strings.Contains(out, " bytes")) {
			return fmt.Errorf("no repair streams: %s", out)
		}
		return err
	}))
}

func hasDetail(works []*agentv1.Work, prefix string) bool {
	return slices.ContainsFunc(works, func(w *agentv1.Work) bool { return strings.HasPrefix(w.Detail, prefix) })
}

func (p pair) connect(n *ring.Node) *cql.Conn {
	config := p.tls.Clone()
	config.ServerName = n.Address.String()

	conn, err := cql.Open(p.Context(), cql.Options{Address: netip.AddrPortFrom(n.Address, ring.NativePort).String(), TLS: config})
	p.must(err)
	p.Cleanup(conn.Close)
	return conn
}

func (p pair) checkWorks() {
	namesPeer := func(w *agentv1.Work) bool {
		return slices.ContainsFunc(w.Participants, func(address []byte) bool { return slices.Equal(address, p.Nodes[1].Address.AsSlice()) })
	}

	for i, n := range p.Nodes {
		works, err := survey.Works(p.Context(), p.connect(n))
		p.must(err)

		if !hasDetail(works, "Repair with ") {
			p.Errorf("%s: got %v, want the stream of a repair", n.Name, works)
		}
		if i == 0 && !slices.ContainsFunc(works, namesPeer) {
			p.Errorf("the coordinator: got %v, want a repair with n2", works)
		}
	}
}

func (p pair) renew(n *ring.Node) {
	want := p.ca.Equip(n)
	p.nodetool(n, "reloadssl")

	if got := sha256.Sum256(p.connect(n).Leaf); got != want {
		p.Fatalf("%s after its reload: got the certificate %x, want %x", n.Name, got, want)
	}
}
