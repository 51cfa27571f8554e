package authority_test

import (
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/revocation"
	"github.com/cassandra-security-manager/csm/shared/algorithm"
)

// leaf signs a certificate of an issuer with the addresses that all of them carry.
func (w *world) leaf(t testing.TB, i *authority.Issuer, serial int64) (*x509.Certificate, crypto.Signer) {
	t.Helper()
	signer, err := w.Signer(ctx, i)
	must(t, err)
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	must(t, err)
	tmpl := &x509.Certificate{SerialNumber: big.NewInt(serial), Subject: pkix.Name{CommonName: "n1"},
		DNSNames: []string{"localhost"}, NotBefore: w.log.Clock.Now().Add(-time.Hour),
		NotAfter: w.log.Clock.Now().Add(24 * 30 * time.Hour), ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		KeyUsage: x509.KeyUsageDigitalSignature}
	i.Point(tmpl)
	der, err := x509.CreateCertificate(rand.Reader, tmpl, i.Certificate, key.Public(), signer)
	must(t, err)
	c, err := x509.ParseCertificate(der)
	must(t, err)
	return c, key
}

// pemFile writes blocks of one kind.
func pemFile(t testing.TB, name, kind string, blocks ...[]byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	var out []byte
	for _, b := range blocks {
		out = append(out, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: b})...)
	}
	must(t, os.WriteFile(path, out, 0o600))
	return path
}

func openssl(t testing.TB, args ...string) (string, error) {
	t.Helper()
	path, err := exec.LookPath("openssl")
	if err != nil {
		t.Fatal("openssl is missing: `make setup` installs it")
	}
	out, err := exec.CommandContext(t.Context(), path, args...).CombinedOutput()
	return string(out), err
}

func TestOpenSSLSeesARevocationInTheDeltaListOfAnotherController(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.root(t)
	i := w.issuer(t, a, "eu")
	root := &a.Issuers[0]
	w.revoke(t, i, 500) // both lists begin with something
	w.log.Clock.Advance(10 * 24 * time.Hour)
	leaf, _ := w.leaf(t, i, 1002)
	there := w.other(t, true)
	list := func(l revocation.List, err error) []byte {
		t.Helper()
		must(t, err)
		return l.DER
	}
	unsharded := list(w.CRL(ctx, root.PublicID, 0))
	before := list(w.CRL(ctx, i.PublicID, 0))
	w.log.Clock.Advance(time.Hour)
	quiet := list(there.DeltaCRL(ctx, i.PublicID, 0))
	w.revoke(t, i, 1002)
	delta := list(there.DeltaCRL(ctx, i.PublicID, 0))
	after := list(w.CRL(ctx, i.PublicID, 0))

	verify := func(lists ...[]byte) string {
		t.Helper()
		args := []string{"verify", "-crl_check_all", "-attime", fmt.Sprint(w.log.Clock.Now().Unix()), "-CAfile",
			pemFile(t, "root", "CERTIFICATE", root.Certificate.Raw),
			"-untrusted", pemFile(t, "issuer", "CERTIFICATE", i.Certificate.Raw), "-CRLfile",
			pemFile(t, "lists", "X509 CRL", append(lists, unsharded)...), "-use_deltas"}
		out, err := openssl(t, append(args, pemFile(t, "leaf", "CERTIFICATE", leaf.Raw))...)
		if (err == nil) != strings.HasSuffix(out, ": OK\n") {
			t.Fatal(out, err)
		}
		return out
	}
	for name, c := range map[string]struct {
		lists   [][]byte
		revoked bool
	}{"before": {[][]byte{before}, false}, "before, and a quiet delta": {[][]byte{before, quiet}, false},
		"before, and the delta": {[][]byte{before, delta}, true},
		"after":                 {[][]byte{after}, true}, "after, and the delta": {[][]byte{after, delta}, true},
		"after, and an old delta": {[][]byte{after, quiet}, true}} {
		if out := verify(c.lists...); strings.Contains(out, "certificate revoked") != c.revoked ||
			!c.revoked && !strings.Contains(out, ": OK") {
			t.Errorf("%s: %s", name, out)
		}
	}
	text, err := openssl(t, "crl", "-noout", "-text", "-in", pemFile(t, "before", "X509 CRL", before))
	if err != nil || !strings.Contains(text, "X509v3 Freshest CRL") || !strings.Contains(text, base+"/crl/"+i.PublicID+"/0-delta.crl") {
		t.Errorf("the complete list does not name its delta list: %v\n%s", err, text)
	}
}

func TestADeltaListContinuesEveryCompleteListThatIsStillValid(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	i := w.issuer(t, w.root(t), "eu")
	there := w.other(t, true)
	const day = 24 * time.Hour
	var complete []revocation.List
	for n := range int64(40) { // a revocation on some days, and both controllers are asked in turn
		from, delta := w.controller, there
		if n%2 == 0 {
			from, delta = there, w.controller
		}
		if n%5 == 3 {
			w.revoke(t, i, 2*n)
		}
		l, err := from.CRL(ctx, i.PublicID, 0)
		must(t, err)
		complete = append(complete, l)
		d, err := delta.DeltaCRL(ctx, i.PublicID, 0)
		must(t, err)
		now := w.log.Clock.Now()
		want := serials(t, l)
		for _, c := range complete {
			if now.After(c.NextUpdate) {
				continue
			}
			if d.Base.Cmp(c.Number) > 0 || d.Number.Cmp(c.Number) < 0 && c.Number.Cmp(l.Number) != 0 {
				t.Fatalf("day %d: the delta list from %x to %x does not fit the list %x, valid until %s", n, d.Base,
					d.Number, c.Number, c.NextUpdate)
			}
			both := append(serials(t, c), serials(t, d)...)
			for _, s := range want {
				if !slices.Contains(both, s) {
					t.Fatalf("day %d: %d is revoked, the old list with the delta list holds %v", n, s, both)
				}
			}
		}
		if n > 30 && len(serials(t, d)) > 2 {
			t.Errorf("day %d: the delta list holds %d of %d entries", n, len(serials(t, d)), len(want))
		}
		w.log.Clock.Advance(day)
	}
}

func TestControllersWithTheSameStateGiveOutTheSameLists(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	i := w.issuer(t, w.root(t), "eu")
	w.revoke(t, i, 4)
	there := w.other(t, true)
	for range 12 {
		a, err := w.CRL(ctx, i.PublicID, 0)
		must(t, err)
		w.log.Clock.Advance(time.Minute)
		b, err := there.CRL(ctx, i.PublicID, 0)
		must(t, err)
		d, err := there.DeltaCRL(ctx, i.PublicID, 0)
		must(t, err)
		if a.Number.Cmp(b.Number) != 0 || !a.ThisUpdate.Equal(b.ThisUpdate) || !a.NextUpdate.Equal(b.NextUpdate) ||
			!slices.Equal(serials(t, a), serials(t, b)) {
			t.Fatalf("lists %x and %x of %s and %s", a.Number, b.Number, a.ThisUpdate, b.ThisUpdate)
		}
		if d.ThisUpdate.Equal(b.ThisUpdate) != (d.Number.Cmp(b.Number) == 0) {
			t.Errorf("complete list %x of %s, delta list %x of %s", b.Number, b.ThisUpdate, d.Number, d.ThisUpdate)
		}
		w.log.Clock.Advance(21*time.Hour - time.Minute)
	}
	rebuilt, err := w.BuildCRL(ctx, i.PublicID, 0, false)
	must(t, err)
	if again, err := w.CRL(ctx, i.PublicID, 0); err != nil || !rebuilt.ThisUpdate.Equal(w.log.Clock.Now()) || again.ETag != rebuilt.ETag {
		t.Errorf("a list that was ordered is of %s, and the next one another: %v", rebuilt.ThisUpdate, err)
	}
}

func TestARevocationLeavesTheOtherListsOfItsIssuerAsTheyAre(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	i := w.issuer(t, w.root(t), "eu")
	tags := func() (out [2]string) {
		for shard := range out {
			l, err := w.CRL(ctx, i.PublicID, shard)
			must(t, err)
			out[shard] = l.ETag
		}
		return out
	}
	before := tags()
	w.revoke(t, i, 1001)
	if after := tags(); after[0] != before[0] || after[1] == before[1] {
		t.Errorf("lists %v, then %v", before, after)
	}
}
