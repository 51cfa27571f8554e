package keyringapi_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring/localkek"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring/pair"
	"github.com/cassandra-security-manager/csm/controller/keys/shamir"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
)

// sealedKEK is a key that two of two custodians open, and their lines.
func sealedKEK(t *testing.T) (*keyring.KEK, []string) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir := t.TempDir()
	k, err := keyring.CreateKEK(filepath.Join(dir, "kek"), keyring.FileSealer{Path: filepath.Join(dir, "master")},
		&keyring.CustodianSealer{})
	must(err)
	p, err := pair.New()
	must(err)
	private, err := p.Private()
	must(err)
	shares, err := shamir.Split(private, 2, 2)
	must(err)
	must(k.SealToCustodians(keyring.Custodians{Set: shares[0].Set(), Need: 2, Of: 2, Public: p.Public()}))
	k, err = keyring.ReadKEK(filepath.Join(dir, "kek"), &keyring.CustodianSealer{})
	must(err)
	return k, []string{shares[0].String(), shares[1].String()}
}

type alone struct{ *statetest.Log }

func (alone) Status(context.Context) (consensus.Status, error) { return consensus.Status{}, nil }
func (alone) IsLeader() bool                                   { return true }
func (alone) TransferLeadership(context.Context, string) error { return errors.New("no other voter") }

// TestACustodianMayGiveHisShareWithAnExpiredCertificate: while every controller is sealed, none can be renewed.
func TestACustodianMayGiveHisShareWithAnExpiredCertificate(t *testing.T) {
	kek, lines := sealedKEK(t)
	k := &localkek.Keeper{Controller: "csm1", KEK: kek, Logger: slog.New(slog.DiscardHandler)}
	w := resttest.New(t, func(_ *rest.Deps, s *server.Services) { s.Keeper, k.Ring, k.Store = k, s.Keyring, s.Store })
	k.Quorum, k.Clock = alone{w.Log}, w.Log.Clock
	ask := func(own *tls.Certificate, method, path string, body any) (int, string) {
		t.Helper()
		b, err := json.Marshal(body)
		if err != nil {
			t.Fatal(err)
		}
		r, err := http.NewRequestWithContext(t.Context(), method, w.Server.URL+path, bytes.NewReader(b))
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Content-Type", "application/json")
		a, err := w.Client(own).Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer a.Body.Close()
		out, err := io.ReadAll(a.Body)
		if err != nil {
			t.Fatal(err)
		}
		return a.StatusCode, string(out)
	}
	eve, _, _ := w.Viewer("eve")
	bob := w.Admin("bob")
	w.Pass(40 * 24 * time.Hour)
	cy := w.Admin("cy")
	const unseal = "/v1/system/controllers/csm1:unseal"
	for _, c := range []struct {
		what         string
		own          *tls.Certificate
		method, path string
		share        string
		status       int
		says         string
	}{
		{"an expired certificate reads nothing", &bob, "GET", "/v1/system/keks", "", 401, "expired"},
		{"a viewer", &eve, "POST", unseal, lines[0], 403, "controller:unseal"},
		{"no certificate", nil, "POST", unseal, lines[0], 401, "no-certificate"},
		{"a dry run", &bob, "POST", unseal + "?validateOnly=true", lines[0], 200, `"have":0`},
		{"an expired certificate", &bob, "POST", unseal, lines[0], 200, `"have":1`},
		{"the same person", &bob, "POST", unseal, lines[1], 403, "one-custodian"},
		{"another one", &cy, "POST", unseal, lines[1], 200, `"open":true`},
	} {
		status, body := ask(c.own, c.method, c.path, map[string]string{"share": c.share})
		if status != c.status || !strings.Contains(body, c.says) || c.share != "" && strings.Contains(body, c.share) {
			t.Errorf("%s: %d %s", c.what, status, body)
		}
	}
}
