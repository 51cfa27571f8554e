package alert

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/holder"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/inventory/scan"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
)

const prod = "tenants/default/clusters/prod"

// sources writes the rows that the ExpiryTracker reads.
type sources struct {
	*statetest.Log
	t    *testing.T
	rows statetest.Seeder
	// The latest certificate.
	leaf   *x509.Certificate
	sum    []byte
	serial int64
}

type source func(*sources)

// leaf makes a certificate that is a year old. The following sources say where it is.
func leaf(left time.Duration, names ...string) source {
	return func(s *sources) {
		s.serial++
		key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
		s.leaf = &x509.Certificate{SerialNumber: big.NewInt(s.serial), DNSNames: names, NotBefore: s.Clock.Now().Add(-365 * day),
			NotAfter: s.Clock.Now().Add(left)}
		var err error
		if s.leaf.Raw, err = x509.CreateCertificate(nil, s.leaf, s.leaf, key.Public(), key); err != nil {
			s.t.Fatal(err)
		}
		sum := sha256.Sum256(s.leaf.Raw)
		s.sum = sum[:]
	}
}

// insert adds a row about the latest certificate. columns holds further names and values in turn.
func (s *sources) insert(table string, row statetest.Row, columns ...string) {
	row["sha256"], row["not_after"], row["tenant"] = s.sum, s.leaf.NotAfter.UnixMilli(), "default"
	for pair := range slices.Chunk(columns, 2) {
		row[pair[0]] = pair[1]
	}
	s.rows.Insert(s.t, s.Log, table, row)
}

func inLedger(columns ...string) source {
	return func(s *sources) {
		s.insert("certificates", statetest.Row{"serial": s.sum, "state": "active", "der": s.leaf.Raw,
			"not_before": s.leaf.NotBefore.UnixMilli()}, columns...)
	}
}

// withoutBody records the certificate as a ledger holds it whose ring was given up.
func withoutBody(s *sources) {
	inLedger("seq", fmt.Sprint(s.serial), "der", "")(s)
	for _, name := range s.leaf.DNSNames {
		s.rows.Insert(s.t, s.Log, "certificate_name_tail", statetest.Row{"seq": s.serial, "kind": "dns", "value": name})
	}
}

// Fill implements ledger.BodySource, and finds no body.
func (*sources) Fill(_ context.Context, all []*ledger.Certificate) error {
	for _, c := range all {
		c.Withheld = len(c.DER) == 0
	}
	return nil
}

func inStoreOf(node string) source {
	return func(s *sources) {
		s.rows.Insert(s.t, s.Log, "stores", statetest.Row{"name": node + "/stores/node", "node": node, "leaf_sha256": s.sum,
			"not_after_ms": s.leaf.NotAfter.UnixMilli()})
	}
}

func inFileOf(node string) source {
	return func(s *sources) { s.insert("found_certificates", statetest.Row{"node": node, "cluster": prod}) }
}

func imported(s *sources) {
	s.insert("found_certificates", statetest.Row{"node": "tenants/default/imports/old", "cluster": "tenants/default"})
}

func onPort(s *sources) {
	s.insert("served_certificates", statetest.Row{"address": "192.0.2.1:443"})
	s.rows.Insert(s.t, s.Log, "served_bodies", statetest.Row{"sha256": s.sum, "der": s.leaf.Raw})
}

func TestWhichCertificatesRaiseWhichAlert(t *testing.T) {
	t.Parallel()
	const n1, n2, removed = prod + "/nodes/n1", prod + "/nodes/n2", prod + "/nodes/removed"
	const ofTenant = "certificate-expires default 1"
	due, later, active := leaf(3*day, "a", "b"), leaf(90*day, "b", "a"), inLedger()
	for name, c := range map[string]struct {
		sources []source
		want    string
	}{
		"not due":                       {[]source{later, active}, ""},
		"issued":                        {[]source{due, active}, ofTenant},
		"issued to an application":      {[]source{leaf(3*day, "shop"), active}, "certificate-expires default/applications/shop 1"},
		"its body is lost":              {[]source{leaf(3*day, "shop"), withoutBody}, "certificate-expires default/applications/shop 1"},
		"lost, and renewed":             {[]source{due, withoutBody, later, active}, ""},
		"renewed":                       {[]source{due, active, later, active}, ""},
		"renewed with fewer names":      {[]source{due, active, leaf(90*day, "a"), active}, ofTenant},
		"renewed in another tenant":     {[]source{due, active, later, inLedger("tenant", "acme")}, ofTenant},
		"the renewal is revoked":        {[]source{due, active, later, inLedger("state", "revoked")}, ofTenant},
		"the renewal is due too":        {[]source{due, active, leaf(4*day, "a", "b"), active}, ofTenant},
		"revoked":                       {[]source{due, inLedger("state", "revoked")}, ""},
		"an agent's identity":           {[]source{due, inLedger("identity", "agent")}, ""},
		"a node's replaced certificate": {[]source{due, inLedger("node", n1)}, ""},
		"on a removed node":             {[]source{due, inLedger("node", removed), inStoreOf(removed)}, ""},
		"found on two nodes": {[]source{due, inFileOf(n1), inFileOf(n2)},
			"found-certificate-expires default/clusters/prod 1"},
		"found on a removed node":            {[]source{due, inFileOf(removed)}, ""},
		"imported":                           {[]source{due, imported}, "found-certificate-expires default 1"},
		"renewed, but the old one is served": {[]source{due, active, onPort, later, active}, "served-certificate-expires default 1"},
		"its successor is not installed": {[]source{due, inLedger("node", n1), inStoreOf(n1), inFileOf(n1), later, inLedger("node", n1)},
			"node-certificate-expires default/clusters/prod 1"},
		"expired long ago, and in a store": {[]source{leaf(-100 * day), inStoreOf(n1), inFileOf(n1)},
			"node-certificate-expires default/clusters/prod 1"},
		"of another CA, and in a store":   {[]source{due, inStoreOf(n1), inFileOf(n1)}, "node-certificate-expires default/clusters/prod 1"},
		"expired long ago, and served":    {[]source{leaf(-100 * day), onPort}, "served-certificate-expires default 1"},
		"expired long ago, and in a file": {[]source{leaf(-100 * day), inFileOf(n1)}, ""},
		"two nodes of a cluster": {[]source{due, inLedger("node", n1), inStoreOf(n1), due, inLedger("node", n2), inStoreOf(n2)},
			"node-certificate-expires default/clusters/prod 2"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := &sources{t: t}
			s.Log = statetest.New(t, ledger.Module(authority.Issuers{}), authority.Module(), registry.Module(), scan.Module(), Module(),
				holder.Module(), s.rows.Module())
			for node, agent := range map[string]string{n1: "active", n2: "suspended", removed: "revoked"} {
				s.rows.Insert(t, s.Log, "nodes", statetest.Row{"name": node, "uid": node, "cluster": prod})
				s.rows.Insert(t, s.Log, "agents", statetest.Row{"uid": node, "state": agent})
			}
			for _, add := range c.sources {
				add(s)
			}
			if got := s.alerts(); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

// alerts runs the tracker, and returns the type, the resource and the number of certificates of each alert.
func (s *sources) alerts() string {
	tracker := ExpiryTracker{Store: s.Store, Log: s.Log, Clock: s.Clock, Bodies: s,
		Application: func(_ context.Context, tenant string, c *x509.Certificate) (string, error) {
			if slices.Contains(c.DNSNames, "shop") {
				return "tenants/" + tenant + "/applications/shop", nil
			}
			return "", nil
		}}
	if err := tracker.Run(s.t.Context(), defaultThresholds, Delays{}); err != nil {
		s.t.Fatal(err)
	}
	open, err := List(s.t.Context(), s.Store, "")
	if err != nil {
		s.t.Fatal(err)
	}
	var out []string
	for _, a := range open {
		out = append(out, fmt.Sprint(a.Type, " ", strings.TrimPrefix(a.Resource, "tenants/"), " ", len(a.Items)))
	}
	return strings.Join(out, ", ")
}

var defaultThresholds = []time.Duration{30 * day, 14 * day, 7 * day, day}

func TestTheSeverityRisesAtSevenDaysAndAtOne(t *testing.T) {
	t.Parallel()
	for left, want := range map[time.Duration]string{
		30*day + 1: "",
		30 * day:   "medium: expires within 30d",
		7*day + 1:  "medium: expires within 14d",
		7 * day:    "high: expires within 7d",
		day + 1:    "high: expires within 7d",
		day:        "critical: expires within 1d",
		0:          "critical: has expired",
	} {
		c, got := Certificate{Type: IssuedExpiry, NotAfter: statetest.Start.Add(left)}, ""
		if w, due := warningOf(c, defaultThresholds, nil, statetest.Start); due {
			_, when, _ := strings.Cut(expirySummary(w, 1), "a certificate ")
			got = w.severity().String() + ": " + when
		}
		if got != want {
			t.Errorf("%s left: got %q, want %q", left, got, want)
		}
	}
}

func TestAWorseWarningDoesNotWaitForTheHour(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.issue("a", 8*day)
	f.pass(0)
	f.issue("b", time.Hour)
	f.pass(time.Minute)
	f.want("alert.raise medium, alert.update critical")
}

func TestTheEndOfAnAlertCarriesItsWorstSeverity(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.hold(2*time.Minute, "backup-old error")
	f.hold(6*time.Minute, "backup-old warning")
	f.hold(6 * time.Minute)
	f.want("alert.raise high, alert.update medium, alert.resolve info")
	if all := f.Events(t); all[len(all)-1].Details[DetailPeak] != "high" {
		t.Errorf("a channel for high alerts would miss the end: %+v", all[len(all)-1])
	}
}

func TestAConditionHasNotLastedWhileItWasNotObserved(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.hold(30*time.Second, "backup-old warning")
	f.Clock.Advance(time.Hour)
	f.hold(time.Minute, "backup-old warning")
	f.want("")
	f.hold(10*time.Second, "backup-old warning")
	f.want("alert.raise medium")
}
