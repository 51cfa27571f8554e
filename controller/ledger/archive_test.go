package ledger_test

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"fmt"
	"math"
	"math/big"
	"reflect"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivetest"
	"github.com/cassandra-security-manager/csm/controller/ledger/ledgertest"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

const (
	day    = 24 * time.Hour
	prod   = "tenants/default/clusters/prod"
	issuer = "tenants/default/authorities/a/issuers/eu-1"
)

type archiveFixture struct {
	*archivetest.Fixture
	t      *testing.T
	log    *statetest.Log
	ledger *ledger.Replicated
	count  int64
}

func newArchiveFixture(t *testing.T) *archiveFixture {
	return newArchiveFixtureOf(t, ledger.ArchiveSource())
}

func newArchiveFixtureOf(t *testing.T, sources ...archive.Source) *archiveFixture {
	log := statetest.New(t, append(archivetest.Modules(sources, ledger.PruneHistory), members.Module(), ledger.Module(ledgertest.AnyIssuer{}))...)
	f := &archiveFixture{Fixture: archivetest.New(t, log, sources...), t: t, log: log}
	f.ledger = ledger.NewReplicated(log.Store, log.Clock).WithArchive(f.Archive)
	return f
}

func (f *archiveFixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *archiveFixture) propose(c proto.Message) {
	f.t.Helper()
	_, err := f.log.Propose(f.t.Context(), state.Proposal{Command: c, Actor: "ada"})
	f.must(err)
}

var certificateKey = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

// issue records an application's certificate for a host. All serials fall into one shard.
func (f *archiveFixture) issue(host string, life time.Duration, change func(*clusterv1.RecordCertificate)) *ledger.Certificate {
	f.t.Helper()
	f.count++
	serial := new(big.Int).Lsh(big.NewInt(f.count*0x9e3779b1+1<<40), 32)
	template := &x509.Certificate{SerialNumber: serial, Subject: pkix.Name{CommonName: host}, DNSNames: []string{host + ".Example"},
		NotBefore: f.log.Clock.Now(), NotAfter: f.log.Clock.Now().Add(life)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, certificateKey.Public(), certificateKey)
	f.must(err)
	key, sum := sha256.Sum256([]byte(host)), sha256.Sum256(der)
	c := &clusterv1.RecordCertificate{Scope: host, RequestId: fmt.Sprint(f.count), HourlyCap: 60, Tenant: "default", Der: der,
		Serial: serial.Bytes(), Subject: "CN=" + host, Issuer: issuer, Template: "application", TemplateVersion: 2, KeySha256: key[:],
		Algorithm: "Ed25519", NotBeforeMs: template.NotBefore.UnixMilli(), NotAfterMs: template.NotAfter.UnixMilli(),
		Names: []*clusterv1.CertificateName{{Kind: "cn", Value: host}, {Kind: "dns", Value: template.DNSNames[0]}}}
	if change != nil {
		change(c)
	}
	f.propose(c)
	return f.get(ledger.Name(c.Tenant, sum[:]))
}

func onNode(node string) func(*clusterv1.RecordCertificate) {
	return func(c *clusterv1.RecordCertificate) {
		c.Node, c.Store, c.Template, c.Incarnation = prod+"/nodes/"+node, "node", "node", 3
	}
}

func (f *archiveFixture) get(name string) *ledger.Certificate {
	f.t.Helper()
	c, err := f.ledger.Get(f.t.Context(), name)
	f.must(err)
	return c
}

func (f *archiveFixture) rows(table string) (n int) {
	f.must(f.log.Store.View(f.t.Context(), func(ctx context.Context, q state.Querier) error {
		return q.QueryRowContext(ctx, "SELECT count(*) FROM "+table).Scan(&n)
	}))
	return n
}

// list returns all pages. It calls between after the first one.
func (f *archiveFixture) list(filter ledger.Filter, size int, between func()) (all []ledger.Certificate) {
	f.t.Helper()
	for page := (ledger.Page{Size: size}); ; between = nil {
		some, next, err := f.ledger.List(f.t.Context(), filter, page)
		f.must(err)
		for _, c := range some {
			c.Archived = false
			all = append(all, c)
		}
		if page.Token = next; next == "" {
			break
		}
		if between != nil {
			between()
		}
	}
	if n, err := f.ledger.Count(f.t.Context(), filter); err != nil || n != int64(len(all)) {
		f.t.Errorf("%+v lists %d and counts %d, %v", filter, len(all), n, err)
	}
	return all
}

func TestEveryListIsTheSameAfterArchiving(t *testing.T) {
	f := newArchiveFixture(t)
	var some *ledger.Certificate
	for i := range 48 {
		changes := []func(*clusterv1.RecordCertificate){nil, onNode("n1"), onNode("n2"),
			func(c *clusterv1.RecordCertificate) {
				c.Tenant, c.Issuer = "acme", "tenants/acme/authorities/b/issuers/1"
			},
			func(c *clusterv1.RecordCertificate) {
				c.Tenant, c.Identity, c.Template = "", "spiffe://x/agent/1", "identity"
				c.Issuer = "system/authorities/system/issuers/root-1"
			}}
		c := f.issue(fmt.Sprint("host", i%7), time.Duration(1+i*37%50)*4*day, changes[i%5])
		if i == 11 {
			some = c
		}
		if i%9 == 0 {
			f.propose(&clusterv1.RevokeCertificate{Name: c.Name, Reason: uint32(ledger.Superseded)})
		}
	}
	start := f.log.Clock.Now()
	f.log.Clock.Advance(180 * day)
	sum := some.Name[len(some.Name)-64:]
	decimal, _ := new(big.Int).SetString(some.Serial, 16)
	filters := []ledger.Filter{{}, {Tenant: "acme"}, {System: true}, {Cluster: prod}, {Node: prod + "/nodes/n2"}, {OfNodes: true},
		{OfApplications: true}, {NoInternal: true}, {Text: "EXAMPLE"}, {Text: "example", NameContains: "host"},
		{Store: "node"}, {Template: "application"}, {Leaves: true}, {Identity: "spiffe://x/agent/1"}, {Issuer: issuer},
		{Authority: "tenants/acme/authorities/b"}, {State: ledger.Active}, {State: ledger.Expired}, {State: ledger.Revoked},
		{ExpiresBefore: some.NotAfter}, {ExpiresAfter: some.NotAfter}, {Serial: some.Serial}, {Key: some.KeySHA256},
		{NamePrefix: "HOST3"}, {NameContains: "4.exam"}, {NameContains: "5"}, {Text: "st2.EX"}, {Text: sum[:9]}, {Text: sum},
		{Text: some.Serial[:10]}, {Text: strings.TrimLeft(some.Serial, "0")}, {Text: decimal.String()},
		{Scopes: &ledger.Scopes{Tenants: []string{"acme"}, Clusters: []string{prod}}},
		{Scopes: &ledger.Scopes{Names: map[string][]string{"default": {"Host3"}, "acme": {"*.example"}}}}}
	want := map[ledger.Filter][]ledger.Certificate{}
	for _, filter := range filters {
		for _, filter.Order = range []ledger.Order{ledger.ByNewest, ledger.ByOldest, ledger.ByExpiry, ledger.ByExpiryLast} {
			if want[filter] = f.list(filter, 0, nil); len(want[filter]) == 0 {
				t.Fatalf("%+v selects nothing, so it tests nothing", filter)
			}
		}
	}
	all := ledger.Filter{Order: ledger.ByNewest}
	moveInSteps := func() { // gives segments that overlap in their order of issue
		for days := 30; days <= 180; days += 30 {
			f.Move(start.Add(time.Duration(days) * day))
		}
	}
	if got := f.list(all, 5, moveInSteps); !reflect.DeepEqual(got, want[all]) {
		t.Errorf("archiving between two pages gives %d certificates instead of %d", len(got), len(want[all]))
	}
	if n := f.rows("certificates"); n > 12 {
		t.Fatalf("%d certificates are still in the state", n)
	}
	for filter, certificates := range want {
		if got := f.list(filter, 7, nil); !reflect.DeepEqual(got, certificates) {
			t.Errorf("%+v lists %d certificates instead of %d, or other ones", filter, len(got), len(certificates))
		}
	}
	if c := f.get(some.Name); !c.Archived || !reflect.DeepEqual(c.DER, some.DER) {
		t.Errorf("%+v", c)
	}
	if _, err := f.ledger.Get(t.Context(), "tenants/acme/certificates/"+sum); err == nil {
		t.Error("an archived certificate was found under another tenant")
	}
}

func TestWhatTheStateStillNeedsIsNotArchived(t *testing.T) {
	f := newArchiveFixture(t)
	replaced := f.issue("n1", day, onNode("n1"))
	found := f.issue("n1", day, onNode("n1"))
	latest := f.issue("n1", day, onNode("n1"))
	ca := f.issue("ca", day, func(c *clusterv1.RecordCertificate) { c.Template = "issuer" })
	revoked, valid := f.issue("old", day, nil), f.issue("new", 5000*day, nil)
	f.propose(&clusterv1.RevokeCertificate{Name: revoked.Name})
	report := func(seen ...ledger.Seen) {
		_, err := ledger.ReportFound(t.Context(), f.log.Store, f.log, found.Node, "agent", seen)
		f.must(err)
	}
	report(ledger.Seen{DER: found.DER, Path: "/etc/node.p12"})
	after := func(days time.Duration, archived ...*ledger.Certificate) {
		t.Helper()
		f.log.Clock.Advance(days * day)
		before := f.rows("certificates")
		f.Move(f.log.Clock.Now())
		for _, c := range archived {
			if !f.get(c.Name).Archived {
				t.Errorf("%s is not archived", c.Subject)
			}
		}
		if moved := before - f.rows("certificates"); moved != len(archived) {
			t.Errorf("%d certificates were archived, want %d", moved, len(archived))
		}
	}
	after(2, replaced)
	after(30, revoked)
	report()
	after(0, found)
	after(730, latest)
	if f.get(ca.Name).Archived || f.get(valid.Name).Archived || f.rows("certificate_name_tail") != 4 {
		t.Errorf("%d names are left", f.rows("certificate_name_tail"))
	}
}

func TestPoliciesSeeArchivedCertificates(t *testing.T) {
	f := newArchiveFixture(t)
	f.issue("app", day, nil)
	last := f.issue("app", day, nil)
	f.issue("apple", day, nil)
	f.log.Clock.Advance(2 * day)
	f.Move(f.log.Clock.Now())
	key, _ := hex.DecodeString(last.KeySHA256)
	earlier := ledger.Earlier{Tenant: "default", CommonName: "APP", Key: key}
	if n, err := f.ledger.KeyUses(t.Context(), earlier); err != nil || n != 2 {
		t.Errorf("%d uses of the key, %v", n, err)
	}
	if c, err := f.ledger.Newest(t.Context(), earlier); err != nil || c == nil || c.Name != last.Name {
		t.Errorf("the newest is %+v, %v", c, err)
	}
}

func TestPruningRevocationsKeepsTheNumberOfTheList(t *testing.T) {
	f := newArchiveFixture(t)
	for range 3 {
		f.propose(&clusterv1.RevokeCertificate{Name: f.issue("app", day, nil).Name})
	}
	newest := f.log.Store.Applied()
	f.log.Clock.Advance(40 * day)
	f.Move(f.log.Clock.Now())
	f.must(f.Archive.PruneHistory(t.Context()))
	revision, err := state.Read(t.Context(), f.log.Store, func(ctx context.Context, q state.Querier) (uint64, error) {
		return ledger.RevocationRevision(ctx, q, ledger.Entries{Issuers: []string{issuer}, Shards: 8}, math.MaxInt64)
	})
	if err != nil || revision != newest || f.rows("revocations") != 1 || f.rows("issue_counts") != 0 {
		t.Errorf("revision %d, want %d; %d revocations; %v", revision, newest, f.rows("revocations"), err)
	}
}

func TestACertificateThatChangesWhileItIsArchivedIsReadAgain(t *testing.T) {
	f := newArchiveFixture(t)
	c := f.issue("app", day, nil)
	f.log.Clock.Advance(40 * day)
	next := f.Sources[0].Next
	f.Sources[0].Next = func(ctx context.Context, q state.Querier, before, now time.Time) (archive.Batch, error) {
		b, err := next(ctx, q, before, now)
		if err == nil && len(b.Records) > 0 {
			_, err = f.log.Propose(ctx, state.Proposal{Command: &clusterv1.RevokeCertificate{Name: c.Name}, Actor: "ada"})
		}
		return b, err
	}
	f.Move(f.log.Clock.Now())
	if c = f.get(c.Name); !c.Archived || c.State != ledger.Revoked {
		t.Errorf("%+v", c)
	}
}

func TestAnIssuedCertificateThatIsFoundIsStoredOnce(t *testing.T) {
	f := newArchiveFixture(t)
	c := f.issue("n1", day, onNode("n1"))
	_, err := ledger.ReportFound(t.Context(), f.log.Store, f.log, c.Node, "agent", []ledger.Seen{{DER: c.DER, Path: "/etc/node.p12"}})
	f.must(err)
	found, _, err := f.ledger.Found(t.Context(), ledger.FoundFilter{}, ledger.Page{})
	if err != nil || len(found) != 1 || !reflect.DeepEqual(found[0].DER, c.DER) || f.rows("found_bodies") != 0 {
		t.Errorf("found %+v, %v; %d bodies", found, err, f.rows("found_bodies"))
	}
}
