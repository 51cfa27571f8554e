package scan_test

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"math/big"
	"net"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/tenant"
	"github.com/cassandra-security-manager/csm/controller/apps/holder"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/inventory"
	"github.com/cassandra-security-manager/csm/controller/inventory/scan"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/alert"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// fixture scans a network in memory, in which only 10.2.0.1:443 is open.
type fixture struct {
	*testing.T
	*scan.Scanner
	log   *statetest.Log
	apply func(*state.Apply) error

	mu     sync.Mutex
	served tls.Certificate
	dns    netip.Addr
	dialed []string
	broken string
	// down is the error of every connection, unless it is nil.
	down error
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{T: t, dns: netip.MustParseAddr("10.2.0.1")}
	rows := state.Module{Name: "rows", Commands: func(r *state.Registry) {
		state.Handle(r, func(a *state.Apply, _ *clusterv1.MeasureServiceLevels) (*clusterv1.Empty, error) {
			return &clusterv1.Empty{}, f.apply(a)
		})
	}}
	f.log = statetest.New(t, scan.Module(), jobs.Module(), ledger.Module(authority.Issuers{}), authority.Module(), registry.Module(),
		access.Module(), alert.Module(), holder.Module(), state.Module{Name: "tenant", Migrations: tenant.Module().Migrations}, rows)
	runner := jobs.New(jobs.Options{Controller: "csm1", Store: f.log.Store, Log: f.log, Clock: f.log.Clock,
		Logger: slog.New(slog.DiscardHandler)})
	f.Scanner = &scan.Scanner{Store: f.log.Store, Log: f.log, Jobs: runner, Clock: f.log.Clock, Network: scan.Network{Dial: f.dial,
		Lookup: func(context.Context, string, string) ([]netip.Addr, error) { return []netip.Addr{f.dns}, nil }}}
	runner.Register(f.Kind())
	var work sync.WaitGroup
	work.Go(func() { runner.Work(t.Context()) })
	t.Cleanup(work.Wait)
	f.served = f.certificate(time.Hour)
	f.propose(&clusterv1.AllowScanRange{Tenant: "default", Prefix: "10.2.0.0/16", MaxRate: 1e6})
	return f
}

func (f *fixture) dial(_ context.Context, _, address string) (net.Conn, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.down != nil {
		return nil, f.down
	}
	switch f.dialed = append(f.dialed, address); address {
	case f.broken:
		return nil, syscall.EMFILE
	case "10.2.0.1:443":
		client, server := net.Pipe()
		config := &tls.Config{Certificates: []tls.Certificate{f.served}, SessionTicketsDisabled: true}
		go func() { tls.Server(server, config).Handshake(); server.Close() }()
		return client, nil
	}
	return nil, syscall.ECONNREFUSED
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) propose(c proto.Message) {
	f.Helper()
	_, err := f.log.Propose(f.Context(), state.Proposal{Command: c, Actor: "ada"})
	f.must(err)
}

func (f *fixture) inApply(do func(*state.Apply) error) {
	f.Helper()
	f.apply = do
	f.propose(&clusterv1.MeasureServiceLevels{})
}

func (f *fixture) certificate(left time.Duration) tls.Certificate {
	pub, key, _ := ed25519.GenerateKey(rand.Reader)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: f.Clock.Now().Add(left), NotBefore: time.Unix(1e9, 0)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, pub, key)
	f.must(err)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}

func (f *fixture) create(targets ...string) scan.Scan {
	spec, err := scan.Spec{Rate: 1e6, Every: time.Hour}.With(targets, []string{"443"})
	f.must(err)
	f.must(f.Create(f.Context(), "ada", scan.Scan{Name: "tenants/default/scans/s", Tenant: "default", Spec: spec}))
	s, err := scan.Scans.Get(f.Context(), f.Store, "tenants/default/scans/s")
	f.must(err)
	return s
}

// await waits for a job, and returns the newest run of its scan.
func (f *fixture) await(job jobs.Job, err error) scan.Run {
	f.must(err)
	f.must(f.Jobs.Claim(f.Context()))
	_, err = f.Jobs.Wait(f.Context(), job.Name)
	f.must(err)
	runs, err := scan.Runs(f.Context(), f.Store, job.Target)
	f.must(err)
	return runs[0]
}

func (f *fixture) items() (all []inventory.Item) {
	f.must(inventory.Each(f.Context(), f.Store, inventory.Query{Tenant: "default", Now: f.Clock.Now()}, func(i inventory.Item) error {
		all = append(all, i)
		return nil
	}))
	return all
}

func TestAnUpdateKeepsTheResults(t *testing.T) {
	f := newFixture(t)
	old := f.create("10.2.0.1")
	job, err := f.Start(f.Context(), old)
	f.must(err)
	if err := f.Update(f.Context(), "ada", old, old); !fault.HasReason(err, "scan-running") {
		t.Errorf("while its job waits: %v", err)
	}
	f.await(job, nil)
	for _, c := range []struct {
		target, reason string
		items          int
	}{{"10.2.0.1", "", 1}, {"192.0.2.1", "range-not-allowed", 1}, {"10.2.0.2", "", 1}} {
		old, err := scan.Scans.Get(f.Context(), f.Store, old.Name)
		f.must(err)
		next := scan.Scan{Name: old.Name, Tenant: old.Tenant, Owner: "group:dba"}
		next.Spec, err = scan.Spec{Every: 2 * time.Hour}.With([]string{c.target}, []string{"443"})
		f.must(err)
		err = f.Update(f.Context(), "ada", old, next)
		if (err == nil) != (c.reason == "") || err != nil && !fault.HasReason(err, c.reason) || len(f.items()) != c.items {
			t.Errorf("to %s: %v, with %d certificates", c.target, err, len(f.items()))
		}
	}
}

func TestMistypedTargetsAndPortsAreRefused(t *testing.T) {
	for _, bad := range [][2]string{{"10.0.0.0/8", "1"}, {"::/0", "1"}, {"10.2.0.7/24", "1"}, {"10.2.0.256", "1"}, {"10.2.0", "1"},
		{"db:0", "1"}, {"https://", "1"}, {"", "1"}, {"db", "0"}, {"db", "65536"}, {"db", "1-65535"}, {"db", "9/sql"}} {
		if _, err := (scan.Spec{}).With(bad[:1], bad[1:]); !fault.Is(err, fault.Invalid) {
			t.Errorf("%q: %v", bad, err)
		}
	}
}

func TestAWideRangeDoesNotAllowLocalAddresses(t *testing.T) {
	all := scan.Ranges{{Prefix: netip.MustParsePrefix("0.0.0.0/0")}, {Prefix: netip.MustParsePrefix("127.0.1.0/24")}}
	for address, want := range map[string]bool{"10.0.0.1": true, "127.0.1.1": true, "127.0.0.1": false, "::ffff:127.0.0.1": false,
		"169.254.1.1": false, "0.0.0.0": false} {
		if _, got := all.Find(netip.MustParseAddr(address)); got != want {
			t.Errorf("%s: allowed is %v", address, got)
		}
	}
}

func TestPortsOfAgentsAndAddressesOutsideTheRangesAreNotDialed(t *testing.T) {
	f := newFixture(t)
	s := f.create("10.2.0.2", "10.2.0.2:9042", "other.example@10.2.0.2:7000", "db.example")
	f.dns = netip.MustParseAddr("10.3.0.1")
	f.inApply(func(a *state.Apply) error {
		_, err := a.Exec(`INSERT INTO nodes (name, cluster, uid, incarnation, names, running, changed, created_ms, updated_ms, revision)
			VALUES ('n', 'c', 'u', 1, '{"ips": ["10.2.0.2"]}', 1, 0, 0, 0, 0)`)
		_, err2 := a.Exec(`INSERT INTO agents (uid, incarnation, node, state, reason, mode, hold, counter, key_sha256, connected,
			controller, stream, transition_ms, joined_ms, asked) VALUES ('u', 1, 'n', 'active', '', 0, '', 0, x'', 0, '', '', 0, 0, 0)`)
		return errors.Join(err, err2)
	})
	run := f.await(f.Start(f.Context(), s))
	if !slices.Equal(f.dialed, []string{"10.2.0.2:443"}) || run.Managed != 2 ||
		!slices.Equal(run.Skips, []string{"db.example: outside the allowed ranges"}) {
		t.Errorf("dialed %v: %+v", f.dialed, run)
	}
}

func TestAnInterruptedRunSaysWhatIsLeft(t *testing.T) {
	f := newFixture(t)
	f.broken = "10.2.1.9:443"
	s := f.create("10.2.0.0/23")
	run := f.await(f.Start(f.Context(), s))
	if left := s.From(run.Done); run.Active || !slices.Equal(left, []string{"10.2.1.0 to 10.2.1.255"}) || len(f.items()) != 1 {
		t.Errorf("%v: %+v", left, run)
	}
}

func TestScheduledRunsKeepTheInventoryAndItsAlertsCurrent(t *testing.T) {
	f := newFixture(t)
	s := f.create("10.2.0.1")
	f.await(f.Start(f.Context(), s))
	since := f.items()[0].Uses[0].Since
	f.must(f.StartDue(f.Context()))
	f.log.Clock.Advance(2 * time.Hour)
	f.must(f.StartDue(f.Context()))
	started, err := f.Jobs.List(f.Context(), "default")
	if len(started) != 2 {
		t.Fatalf("%v, %v", started, err)
	}
	f.await(started[0], nil)
	f.await(started[1], nil)
	if u := f.items()[0].Uses[0]; !u.Since.Equal(since) || !u.SeenTime.After(since) {
		t.Errorf("%+v", u)
	}
	tracker := alert.ExpiryTracker{Store: f.Store, Log: f.log, Clock: f.Clock,
		Application: func(context.Context, string, *x509.Certificate) (string, error) { return "", nil }}
	f.must(tracker.Run(f.Context(), []time.Duration{24 * time.Hour}, alert.Delays{}))
	if open, err := alert.List(f.Context(), f.Store, ""); len(open) != 1 || open[0].Type != alert.ServedExpiry {
		t.Errorf("%+v, %v", open, err)
	}
	f.served = f.certificate(1000 * time.Hour)
	f.await(f.Start(f.Context(), s))
	if all := f.items(); len(all) != 1 || !slices.Equal(all[0].Certificate.Raw, f.served.Certificate[0]) {
		t.Errorf("after a renewal: %+v", all)
	}
	f.inApply(func(a *state.Apply) error { return a.DeleteTenant("default") })
	if all := f.items(); len(all) != 0 {
		t.Errorf("after the tenant's deletion: %+v", all)
	}
}

func TestTheInventoryListsEachCertificateOnceAcrossPages(t *testing.T) {
	f := newFixture(t)
	f.await(f.Start(f.Context(), f.create("10.2.0.1")))
	seen := []ledger.Seen{{DER: f.served.Certificate[0], Path: "/served"}}
	for i := range 1199 {
		seen = append(seen, ledger.Seen{DER: f.certificate(time.Duration(1+i%2) * time.Hour).Certificate[0], Path: "/other"})
	}
	f.inApply(func(a *state.Apply) (err error) { // 700 are issued, and the last 800 of all and the served one are in files
		for i, s := range seen[:700] {
			c, _ := x509.ParseCertificate(s.DER)
			sum := sha256.Sum256(s.DER)
			_, failed := a.Exec(`INSERT INTO certificates VALUES (?1, ?2, ?2, NULL, 'default', '', 'tenants/default/authorities/a/issuers/1',
				'', '', '', 0, '', '', 0, '', x'',
				'', '', 0, ?3, 0, 1, 'active', 0, 0, 0, '', ?4)`, i+1, sum[:], c.NotAfter.UnixMilli(), s.DER)
			err = errors.Join(err, failed)
		}
		return err
	})
	_, err := ledger.ReportFound(f.Context(), f.Store, f.log, "tenants/default/clusters/c/nodes/n", "agent", append(seen[400:], seen[0]))
	f.must(err)
	count, uses := map[inventory.Status]int{}, 0
	for token, first := "", true; first || token != ""; first = false {
		var page []inventory.Item
		page, token, err = inventory.Page(f.Context(), f.Store, inventory.Query{Now: f.Clock.Now()}, 333, token)
		f.must(err)
		for _, i := range page {
			count[i.Status]++
			uses += len(i.Uses)
		}
	}
	if count[inventory.Issued] != 700 || count[inventory.Unmanaged] != 500 || uses != 802 {
		t.Errorf("%v with %d uses", count, uses)
	}
}
