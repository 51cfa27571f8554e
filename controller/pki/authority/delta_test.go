package authority_test

import (
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/revocation"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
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
