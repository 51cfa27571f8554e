package inventory

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"math/big"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/inventory/scan"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	day = 24 * time.Hour
	n1  = "tenants/default/clusters/prod/nodes/n1"
)

// fixture writes the rows of the ledger, the agents and the scans. All its certificates share one body.
type fixture struct {
	*statetest.Log
	t    *testing.T
	rows statetest.Seeder
	der  []byte
	// sum and notAfter are those of the latest certificate.
	sum      []byte
	notAfter int64
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{t: t}
	f.Log = statetest.New(t, ledger.Module(authority.Issuers{}), authority.Module(), registry.Module(), scan.Module(), access.Module(),
		f.rows.Module())
	key, template := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), &x509.Certificate{SerialNumber: big.NewInt(1)}
	var err error
	if f.der, err = x509.CreateCertificate(nil, template, template, key.Public(), key); err != nil {
		t.Fatal(err)
	}
	f.rows.Insert(t, f.Log, "scans", statetest.Row{"name": "scan", "owner": "network-team"})
	return f
}

type place func(*fixture)

func (f *fixture) add(name string, left time.Duration, places ...place) {
	sum := sha256.Sum256([]byte(name))
	f.sum, f.notAfter = sum[:], f.Clock.Now().Add(left).UnixMilli()
	for _, p := range places {
		p(f)
	}
}

// issued takes columns and their values in turn.
func issued(columns ...string) place {
	return func(f *fixture) {
		row := statetest.Row{"sha256": f.sum, "serial": f.sum, "tenant": "default", "state": "active", "not_after": f.notAfter,
			"der": f.der}
		for pair := range slices.Chunk(columns, 2) {
			row[pair[0]] = pair[1]
		}
		row["issuer"] = fmt.Sprintf("tenants/%s/authorities/a/issuers/%d", row["tenant"], f.sum[0]%3)
		f.rows.Insert(f.t, f.Log, "certificates", row)
	}
}

func inStore(f *fixture) {
	f.rows.Insert(f.t, f.Log, "stores", statetest.Row{"name": n1 + "/stores/node", "node": n1, "store": "node", "leaf_sha256": f.sum})
}

func foundBy(finder string) place {
	return func(f *fixture) {
		f.rows.Insert(f.t, f.Log, "found_certificates",
			statetest.Row{"node": finder, "sha256": f.sum, "tenant": "default", "not_after": f.notAfter, "has_private_key": 1})
		f.rows.Insert(f.t, f.Log, "found_bodies", statetest.Row{"sha256": f.sum, "der": f.der})
	}
}

// served takes the position in the port's chain.
func served(position int) place {
	return func(f *fixture) {
		address := fmt.Sprintf("%x", f.sum)
		f.rows.Insert(f.t, f.Log, "scan_endpoints", statetest.Row{"scan": "scan", "address": address, "result": []byte("{}")})
		f.rows.Insert(f.t, f.Log, "served_certificates",
			statetest.Row{"scan": "scan", "address": address, "sha256": f.sum, "position": position, "tenant": "default",
				"not_after": f.notAfter})
		f.rows.Insert(f.t, f.Log, "served_bodies", statetest.Row{"sha256": f.sum, "der": f.der})
	}
}

func (f *fixture) list(q Query) (all []Item) {
	f.t.Helper()
	q.Now = f.Clock.Now()
	if err := Each(f.t.Context(), f.Store, q, func(i Item) error { all = append(all, i); return nil }); err != nil {
		f.t.Fatal(err)
	}
	return all
}

func describe(i Item) string {
	text := string(i.Status)
	for _, u := range i.Uses {
		if text += " " + string(u.Source); u.HasKey {
			text += "+key"
		}
	}
	for _, owner := range i.Owners {
		text += " of " + owner
	}
	if i.Idle() {
		text += " idle"
	}
	return text
}

func TestWhatTheInventorySaysAboutACertificate(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		left   time.Duration
		places []place
		want   string
	}{
		"an application's":              {day, []place{issued()}, "issued"},
		"a node's":                      {day, []place{issued("node", n1), inStore}, "managed store+key"},
		"a node's replaced one":         {day, []place{issued("node", n1)}, "managed idle"},
		"an agent's":                    {day, []place{issued("identity", "agent")}, "managed"},
		"a CA's":                        {day, []place{issued("template", "issuer")}, "managed"},
		"a probe's":                     {day, []place{issued("node", n1, "template", "probe")}, ""},
		"found in a file":               {day, []place{foundBy(n1)}, "unmanaged file+key"},
		"imported":                      {day, []place{foundBy("tenants/default/imports/old")}, "unmanaged import+key"},
		"served":                        {day, []place{served(0)}, "unmanaged network+key of network-team"},
		"in a served chain":             {day, []place{served(1)}, "unmanaged network of network-team"},
		"known from all sources":        {day, []place{issued(), foundBy(n1), served(0)}, "issued file+key network+key of network-team"},
		"a node's, seen by a scan":      {day, []place{issued("node", n1), served(0)}, "managed network+key"},
		"expired and unused":            {-day, []place{issued()}, ""},
		"expired and in use":            {-400 * day, []place{issued("node", n1), inStore}, "managed store+key"},
		"revoked and unused":            {day, []place{issued("state", "revoked")}, ""},
		"revoked and in use":            {day, []place{issued("state", "revoked"), foundBy(n1)}, "issued file+key"},
		"another tenant's":              {day, []place{issued("tenant", "acme")}, ""},
		"another tenant's, found here":  {day, []place{issued("tenant", "acme"), foundBy(n1)}, "unmanaged file+key"},
		"one of the system, not listed": {day, []place{issued("tenant", "")}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			f.add(name, c.left, c.places...)
			got := ""
			for _, item := range f.list(Query{Tenant: "default"}) {
				got += describe(item)
			}
			if got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestGetFindsAnExpiredCertificateButOnlyInItsTenant(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.add("old", -day, issued())
	if item, err := Get(t.Context(), f.Store, nil, "default", f.sum); err != nil || item.Status != Issued {
		t.Errorf("%+v, %v", item, err)
	}
	if _, err := Get(t.Context(), f.Store, nil, "acme", f.sum); !fault.HasReason(err, "no-certificate") {
		t.Errorf("another tenant got %v", err)
	}
}

func TestPagesHoldEachCertificateOnceInOrderOfExpiry(t *testing.T) {
	t.Parallel()
	f, days := newFixture(t), map[string]int{}
	// The ledger has more rows than one transaction reads, and many certificates of all sources expire together.
	for i := range chunkRows + 100 {
		places := map[int][]place{0: {foundBy(n1)}, 1: {served(0)}, 2: {issued(), foundBy(n1)}}[i%20]
		if places == nil {
			places = []place{issued()}
		}
		f.add(fmt.Sprint(i), time.Duration(1+i%3)*day, places...)
		days[fmt.Sprintf("%x", f.sum)] = 1 + i%3
	}
	for size, tenant := range map[int]string{37: "", 41: "default", len(days): "", 1000: "default"} {
		var got []string
		for token, more := "", true; more; more = token != "" {
			items, next, err := Page(t.Context(), f.Store, Query{Tenant: tenant, Now: f.Clock.Now()}, size, token)
			if token = next; err != nil || len(items) > size {
				t.Fatalf("%d items, %v", len(items), err)
			}
			for _, item := range items {
				got = append(got, item.SHA256)
			}
		}
		ordered := slices.IsSortedFunc(got, func(a, b string) int { return days[a] - days[b] })
		if distinct := len(slices.Compact(slices.Sorted(slices.Values(got)))); !ordered || len(got) != len(days) || distinct != len(days) {
			t.Errorf("pages of %d: %d items, %d distinct, ordered: %t", size, len(got), distinct, ordered)
		}
	}
	if second := f.list(Query{From: f.Clock.Now().Add(2 * day), Before: f.Clock.Now().Add(3 * day)}); len(second) != len(days)/3 {
		t.Errorf("%d certificates expire on the second day", len(second))
	}
	if _, _, err := Page(t.Context(), f.Store, Query{}, 1, "not a token"); !fault.HasReason(err, "bad-page-token") {
		t.Error(err)
	}
}

// lostBodies is a ledger whose ring was given up.
type lostBodies struct{}

func (lostBodies) Fill(_ context.Context, missing []*ledger.Certificate) error {
	for _, c := range missing {
		c.Withheld = true
	}
	return nil
}

func TestACertificateWithoutItsBodyIsListedFromTheState(t *testing.T) {
	t.Parallel()
	const subject = `CN=orders,OU=a+OU=b,O=Acme\, Inc.`
	f := newFixture(t)
	f.der = []byte{}
	f.add("lost", day, issued("seq", "7", "subject", subject, "algorithm", "P-384"))
	f.rows.Insert(t, f.Log, "certificate_name_tail", statetest.Row{"seq": 7, "kind": "dns", "value": "b.example"})
	f.rows.Insert(t, f.Log, "certificate_names", statetest.Row{"id": 1, "kind": "dns", "value": "a.example"})
	f.rows.Insert(t, f.Log, "certificate_name_uses", statetest.Row{"name": 1, "seq": 7})
	all := f.list(Query{Bodies: lostBodies{}})
	if len(all) != 1 || all[0].Outline == nil || all[0].Outline.Algorithm != "P-384" {
		t.Fatalf("the inventory holds %+v", all)
	}
	c := all[0].Certificate
	if c.Subject.String() != subject || c.NotAfter.UnixMilli() != f.notAfter || fmt.Sprint(c.DNSNames) != "[a.example b.example]" {
		t.Errorf("got %s for %v until %s", c.Subject, c.DNSNames, c.NotAfter)
	}
}
