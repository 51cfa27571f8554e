package authority_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/x509"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"

	"golang.org/x/crypto/ocsp"

	"github.com/cassandra-security-manager/csm/controller/pki/revocation"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

var discard = slog.New(slog.DiscardHandler)

// restarted is a controller with an empty memory and the lists of a folder.
func (w *world) restarted(t *testing.T, dir string, canSign bool) *controller {
	s := w.other(t, canSign)
	s.SaveLists(dir, discard)
	return s
}

func fetch(h http.Handler, path string) *httptest.ResponseRecorder {
	r := httptest.NewRecorder()
	h.ServeHTTP(r, httptest.NewRequest(http.MethodGet, path, nil))
	return r
}

func TestASavedListIsServedWithoutTheKeyUntilItExpiresOrLacksARevocation(t *testing.T) {
	t.Parallel()
	w, dir := today(t), t.TempDir()
	w.SaveLists(dir, discard)
	i := w.issuer(t, w.root(t), "eu")
	w.revoke(t, i, 2)
	must(t, w.RefreshLists(ctx))
	delta, err := w.DeltaCRL(ctx, i.PublicID, 0)
	must(t, err)
	saved := w.list(t, i)
	if l, err := w.restarted(t, dir, false).DeltaCRL(ctx, i.PublicID, 0); err != nil || l.ETag != delta.ETag ||
		l.Base.Cmp(delta.Base) != 0 {
		t.Errorf("delta list with base %x: %v", l.Base, err)
	}

	w.log.Clock.Advance(6 * 24 * time.Hour)
	if l, err := w.restarted(t, dir, false).CRL(ctx, i.PublicID, 0); err != nil || !bytes.Equal(l.DER, saved.DER) || l.Entries != 1 {
		t.Errorf("%d entries: %v", l.Entries, err)
	}
	_, err = w.restarted(t, dir, false).CRL(ctx, i.PublicID, 1) // only RefreshLists asked for it
	must(t, err)
	path := "/crl/" + i.PublicID + "/"
	beforeSeal := revocation.SavedListsHandler(dir, w.log.Clock, discard)
	if r := fetch(beforeSeal, path+"0.crl"); !bytes.Equal(r.Body.Bytes(), saved.DER) {
		t.Errorf("while waiting for the seal: %d", r.Code)
	}

	w.revoke(t, i, 3)
	_, err = w.restarted(t, dir, false).CRL(ctx, i.PublicID, 1)
	wantReason(t, err, "sealed")
	outdated := fetch(beforeSeal, path+"1.crl")
	w.log.Clock.Advance(2 * 24 * time.Hour)
	_, err = w.restarted(t, dir, false).CRL(ctx, i.PublicID, 0)
	wantReason(t, err, "sealed")
	for what, r := range map[string]*httptest.ResponseRecorder{"outdated": outdated, "expired": fetch(beforeSeal, path+"0.crl"),
		"OCSP": fetch(beforeSeal, "/ocsp/"+i.PublicID)} {
		if r.Code != http.StatusServiceUnavailable {
			t.Errorf("%s: %d", what, r.Code)
		}
	}
}

func TestADamagedSavedListIsSignedAgain(t *testing.T) {
	t.Parallel()
	w, dir := today(t), t.TempDir()
	w.SaveLists(dir, discard)
	i := w.issuer(t, w.root(t), "eu")
	der := w.list(t, i).DER
	flipped := bytes.Clone(der)
	flipped[len(der)-1] ^= 1
	for _, damaged := range [][]byte{{}, der[:len(der)/2], flipped} {
		must(t, os.WriteFile(filepath.Join(dir, i.PublicID+"-0.crl"), damaged, 0o600))
		l, err := w.restarted(t, dir, true).CRL(ctx, i.PublicID, 0)
		must(t, err)
		list, err := x509.ParseRevocationList(l.DER)
		must(t, err)
		must(t, list.CheckSignatureFrom(i.Certificate))
	}
}

func TestAListThatCannotBeSavedIsServedAndSavedLater(t *testing.T) {
	t.Parallel()
	w, dir := today(t), filepath.Join(t.TempDir(), "crls")
	must(t, os.WriteFile(dir, nil, 0o600)) // no folder can be made
	var log bytes.Buffer
	w.SaveLists(dir, slog.New(slog.NewTextHandler(&log, nil)))
	i := w.issuer(t, w.root(t), "eu")
	must(t, w.RefreshLists(ctx))
	w.list(t, i)
	if n := strings.Count(log.String(), "failed to save"); n != 1 {
		t.Errorf("%d warnings: %s", n, &log)
	}
	must(t, os.Remove(dir))
	w.log.Clock.Advance(5 * time.Minute)
	must(t, w.RefreshLists(ctx))
	_, err := w.restarted(t, dir, false).CRL(ctx, i.PublicID, 0)
	must(t, err)
}

func TestListNumbersDoNotGoBackAfterARestartOrARestore(t *testing.T) {
	t.Parallel()
	var restored uint64
	w, dir := newWorld(t), t.TempDir()
	ring := keyring.New(w.log.Store, w.log, w.kek, "c1")
	must(t, ring.Unseal(ctx))
	w.Publisher = revocation.New(w.Authorities, w.log.Store, ring, w.log.Clock, rand.Reader,
		revocation.Options{RestoredAt: func(context.Context, state.Querier) (uint64, error) { return restored, nil }})
	w.SaveLists(dir, discard)
	a := w.root(t)
	i := w.issuer(t, a, "eu")
	w.revoke(t, i, 2)
	w.log.Clock.Advance(time.Hour)
	built, err := w.BuildCRL(ctx, i.PublicID, 0, false)
	must(t, err)
	if l, err := w.restarted(t, dir, true).CRL(ctx, i.PublicID, 0); err != nil || l.Number.Cmp(built.Number) != 0 {
		t.Errorf("%x after %x: %v", l.Number, built.Number, err)
	}
	restored = w.issuer(t, a, "us").Revision
	if l := w.list(t, i); l.Number.Cmp(built.Number) <= 0 || l.Entries != 1 {
		t.Errorf("%x after %x, with %d entries", l.Number, built.Number, l.Entries)
	}
}

type replica struct {
	removed error
	age     time.Duration
}

func (r *replica) Removed() error          { return r.removed }
func (r *replica) StateAge() time.Duration { return r.age }

func TestAControllerWithAnOldStateSignsNothingAndARemovedOneServesNothing(t *testing.T) {
	t.Parallel()
	p, own, dir := publish(t), &replica{age: revocation.DefaultMaxStateAge}, t.TempDir()
	p.JudgeState(own)
	p.SaveLists(dir, discard)
	answers := func(c *x509.Certificate) bool {
		request, err := ocsp.CreateRequest(c, p.issuer.Certificate, nil)
		must(t, err)
		r := httptest.NewRecorder()
		p.PKIHandler().ServeHTTP(r, httptest.NewRequest(http.MethodPost, "/ocsp/"+p.issuer.PublicID, bytes.NewReader(request)))
		_, err = ocsp.ParseResponse(r.Body.Bytes(), nil)
		if err != nil && err != (ocsp.ResponseError{Status: ocsp.TryLater}) {
			t.Fatal(err)
		}
		return err == nil
	}
	signed := p.list(t, p.issuer)
	if !answers(p.known) {
		t.Error("no response within the bound")
	}

	own.age++
	if !answers(p.known) || answers(p.stranger) {
		t.Error("an old state must give the responses that it has, and no others")
	}
	_, err := p.CRL(ctx, p.issuer.PublicID, 1)
	wantReason(t, err, "state-too-old")
	_, err = p.BuildCRL(ctx, p.issuer.PublicID, 0, false)
	wantReason(t, err, "state-too-old")
	p.log.Clock.Advance(4 * 24 * time.Hour)
	if p.list(t, p.issuer).ETag != signed.ETag || answers(p.known) {
		t.Error("an old state renewed a list or a response")
	}
	own.age = 0
	if p.list(t, p.issuer).ETag == signed.ETag || !answers(p.known) {
		t.Error("a current state did not renew them")
	}

	own.removed = fault.New(fault.Unavailable, "shut-out", "removed")
	_, err = p.CRL(ctx, p.issuer.PublicID, 0)
	wantReason(t, err, "shut-out")
	must(t, p.RefreshLists(ctx))
	if files, _ := os.ReadDir(dir); answers(p.known) || len(files) > 0 {
		t.Errorf("a removed controller answers, or keeps %v", files)
	}
}
