package assess

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/facts"
	"github.com/cassandra-security-manager/csm/controller/inventory/scan"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
)

func TestAPortIsFreeOfWeakChoicesOnlyAfterAnExhaustiveScan(t *testing.T) {
	for name, c := range map[string]struct {
		result probe.Result
		known  bool
	}{
		"one handshake": {probe.Result{Protocols: []string{"TLS 1.3"}}, false},
		"exhaustive":    {probe.Result{Protocols: []string{"TLS 1.3"}, Exhaustive: true}, true},
		"weak":          {probe.Result{Protocols: []string{"TLS 1.0"}, WeakSuites: []string{"TLS_RSA_WITH_RC4_128_SHA"}}, true},
	} {
		c.result.Encryption = "optional"
		f := facts.OfEndpoint("192.0.2.1:9042", c.result)
		if (f["protocols"] != nil) != c.known || (f["weak_suites"] != nil) != c.known {
			t.Errorf("%s: %v", name, f)
		}
		if f["tls"] != true || f["plaintext"] != true || f["port"] != 9042 {
			t.Errorf("%s: %v", name, f)
		}
	}
}

// ringDown is a ledger whose ring does not answer.
type ringDown struct{}

func (ringDown) Fill(ctx context.Context, missing []*ledger.Certificate) error {
	if !ledger.BodiesAreOptional(ctx) {
		return errors.New("the ring is down")
	}
	for _, c := range missing {
		c.Withheld = true
	}
	return nil
}

func TestRulesThatNeedABodyAreUnknownWhileTheLedgersRingIsDown(t *testing.T) {
	t.Parallel()
	var rows statetest.Seeder
	l := statetest.New(t, ledger.Module(authority.Issuers{}), authority.Module(), registry.Module(), scan.Module(), access.Module(),
		rows.Module())
	now := l.Clock.Now()
	rows.Insert(t, l, "certificates", statetest.Row{"sha256": make([]byte, 32), "tenant": "default", "state": "active",
		"algorithm": "P-384", "key_sha256": []byte("key"), "issuer": "tenants/default/authorities/a/issuers/1",
		"not_before": now.UnixMilli(), "not_after": now.Add(800 * day).UnixMilli(), "der": []byte{}})
	var got []string
	err := Certificates(l.Store, ringDown{})(t.Context(), "default", now, func(s *Subject) {
		got = append(got, verdict(t, s), s.Missing["signature"])
	})
	if want := []string{"lifetime key-strength? signature?", noBody}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

func TestARenewalKeepsTheAgeOfItsKey(t *testing.T) {
	t.Parallel()
	var rows statetest.Seeder
	l := statetest.New(t, ledger.Module(authority.Issuers{}), authority.Module(), registry.Module(), scan.Module(), access.Module(),
		rows.Module())
	now := l.Clock.Now()
	for i, start := range []time.Time{now.Add(-800 * day), now} {
		id := bytes.Repeat([]byte{byte(i + 1)}, 32)
		rows.Insert(t, l, "certificates", statetest.Row{"seq": i + 1, "sha256": id, "serial": id, "request": id, "key_sha256": []byte("key"),
			"issuer": "tenants/default/authorities/a/issuers/1",
			"tenant": "default", "state": "active", "not_before": start.UnixMilli(), "not_after": start.Add(30 * day).UnixMilli(), "der": []byte{}})
	}

	var got []string
	err := Certificates(l.Store, ringDown{})(t.Context(), "default", now, func(s *Subject) { got = append(got, verdict(t, s)) })
	if want := []string{"key-age key-strength? signature?"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}
