package validation_test

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"math/big"
	"testing"
	"time"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"
	"golang.org/x/crypto/ocsp"

	"github.com/cassandra-security-manager/csm/shared/pki/validation"
)

func listTemplate(revoked ...*x509.Certificate) *x509.RevocationList {
	l := &x509.RevocationList{Number: big.NewInt(5), ThisUpdate: now.Add(-time.Hour), NextUpdate: now.Add(time.Hour)}
	for _, c := range revoked {
		l.RevokedCertificateEntries = append(l.RevokedCertificateEntries,
			x509.RevocationListEntry{SerialNumber: c.SerialNumber, RevocationTime: now.Add(-time.Hour), ReasonCode: 1})
	}
	return l
}

func (a *authority) rawList(l *x509.RevocationList) []byte {
	a.t.Helper()
	der, err := x509.CreateRevocationList(rand.Reader, l, a.cert, a.key)
	if err != nil {
		a.t.Fatal(err)
	}
	return der
}

// list makes a revocation list of this CA.
func (a *authority) list(revoked []*x509.Certificate, changes ...func(*x509.RevocationList)) *validation.CRL {
	a.t.Helper()
	l := listTemplate(revoked...)
	for _, f := range changes {
		f(l)
	}
	out, err := validation.ParseCRL(a.rawList(l))
	if err != nil {
		a.t.Fatal(err)
	}
	return out
}

// forPoint limits a list to one distribution point.
func forPoint(url string) func(*x509.RevocationList) {
	return func(l *x509.RevocationList) {
		var b cryptobyte.Builder
		b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
			b.AddASN1(cbasn1.Tag(0).ContextSpecific().Constructed(), func(b *cryptobyte.Builder) {
				b.AddASN1(cbasn1.Tag(0).ContextSpecific().Constructed(), func(b *cryptobyte.Builder) {
					b.AddASN1(cbasn1.Tag(6).ContextSpecific(), func(b *cryptobyte.Builder) { b.AddBytes([]byte(url)) })
				})
			})
		})
		l.ExtraExtensions = append(l.ExtraExtensions,
			pkix.Extension{Id: asn1.ObjectIdentifier{2, 5, 29, 28}, Critical: true, Value: b.BytesOrPanic()})
	}
}

func TestRevocationListsDecide(t *testing.T) {
	root := newRoot(t, "root")
	issuing := root.ca("issuing")
	const url = "http://csm.example/crl/issuing/3.crl"
	leaf := issuing.leaf(func(c *x509.Certificate) { c.CRLDistributionPoints = []string{url} })
	other := newRoot(t, "issuing")
	above := root.list(nil)
	q := query(t, leaf, []*x509.Certificate{issuing.cert}, root.cert)
	q.Revocation = validation.RevocationOfAll
	with := func(lists ...*validation.CRL) validation.Query { q := q; q.CRLs = lists; return q }

	mustPass(t, "not listed", with(above, issuing.list(nil)))
	mustPass(t, "its own shard", with(above, issuing.list(nil, forPoint(url))))
	mustFail(t, "listed", with(above, issuing.list([]*x509.Certificate{leaf})), "revocation", "revoked on 2026-12-01 (keyCompromise)")
	mustFail(t, "listed in its shard", with(above, issuing.list([]*x509.Certificate{leaf}, forPoint(url))), "revocation", "revoked on")
	mustFail(t, "the CA is listed", with(root.list([]*x509.Certificate{issuing.cert}), issuing.list(nil)), "revocation",
		"CN=issuing is revoked")
	mustFail(t, "another shard", with(above, issuing.list(nil, forPoint("http://csm.example/crl/issuing/4.crl"))),
		"revocation", "not known", "4.crl")
	mustFail(t, "none of the CA", with(above), "revocation", "not known whether CN=n1")
	mustFail(t, "none of the root", with(issuing.list(nil)), "revocation", "not known whether CN=issuing")
	mustFail(t, "of a CA with the same name", with(above, other.list(nil)), "revocation", "signature does not fit")
	mustFail(t, "stale", with(above, issuing.list(nil, func(l *x509.RevocationList) { l.NextUpdate = now.Add(-time.Minute) })),
		"revocation", "stale", "2026-12-01 11:59:00")
	mustFail(t, "of later", with(above, issuing.list(nil, func(l *x509.RevocationList) { l.ThisUpdate = now.Add(time.Minute) })),
		"revocation", "later")
	mustFail(t, "with a critical extension", with(above, issuing.list(nil, func(l *x509.RevocationList) {
		l.ExtraExtensions = []pkix.Extension{{Id: asn1.ObjectIdentifier{1, 2, 3}, Critical: true, Value: []byte{5, 0}}}
	})), "revocation", "critical extension 1.2.3")

	partly := func(bits byte) []byte { // a distribution point for some reasons
		return sequence(tagged(0, tagged(0, append([]byte{0x86, 3}, "a:b"...))), []byte{0x81, 2, 0, bits})
	}
	halves := with(above, issuing.list(nil))
	halves.Target = read(t, issuing.rawLeaf(extension(31, false, sequence(partly(0x60), partly(0x1f)))))
	mustPass(t, "one list for two points", halves)

	lax := with(issuing.list(nil))
	lax.Revocation = validation.RevocationOfTarget
	mustPass(t, "the target alone", lax)
	lax.CRLs, lax.Revocation = nil, validation.KnownRevocation
	mustPass(t, "soft failure", lax)
	lax.CRLs = []*validation.CRL{issuing.list([]*x509.Certificate{leaf})}
	mustFail(t, "soft failure, and revoked", lax, "revocation", "revoked on")
	lax.Revocation = validation.NoRevocation
	mustPass(t, "none", lax)
}

func TestARevokedCrossCertificateIsPassedBy(t *testing.T) {
	one, two := newRoot(t, "one"), newRoot(t, "two")
	issuing := one.ca("issuing")
	cross := two.cross(issuing)
	q := query(t, issuing.leaf(), []*x509.Certificate{issuing.cert, cross}, one.cert, two.cert)
	q.Revocation, q.CRLs = validation.RevocationOfAll, []*validation.CRL{one.list([]*x509.Certificate{issuing.cert}),
		two.list(nil), issuing.list(nil)}
	if r := mustPass(t, "cross", q); r.Path[2].String() != "CN=two" {
		t.Errorf("%v", r.Path)
	}
}

// A CA may sign its lists with a key of their own. When that key is stolen, the CA revokes it with the first one.
func TestAListDoesNotVouchForItsRevokedSigner(t *testing.T) {
	root := newRoot(t, "root")
	issuing := root.ca("issuing")
	leaf := issuing.leaf()
	signer := &authority{t: t, key: newKey(t)}
	signer.cert = issuing.sign(&x509.Certificate{Subject: pkix.Name{CommonName: "issuing"}, KeyUsage: x509.KeyUsageCRLSign,
		SubjectKeyId: []byte{7}}, signer.key.Public())
	q := query(t, leaf, []*x509.Certificate{issuing.cert, signer.cert}, root.cert)
	q.Revocation, q.CRLs = validation.RevocationOfAll, []*validation.CRL{root.list(nil), signer.list(nil)}
	mustPass(t, "a signer that is not revoked", q)
	newer := signer.list(nil, func(l *x509.RevocationList) { l.ThisUpdate = now.Add(-time.Minute) })
	for _, lists := range [][]*validation.CRL{{newer, issuing.list([]*x509.Certificate{leaf, signer.cert})},
		{issuing.list([]*x509.Certificate{leaf, signer.cert}), newer}} {
		q.CRLs = append(lists, root.list(nil))
		mustFail(t, "a revoked signer", q, "revocation", "CN=n1 is revoked on")
	}
}

func TestTheNewestListCounts(t *testing.T) {
	root := newRoot(t, "root")
	leaf := root.leaf()
	q := query(t, leaf, nil, root.cert)
	newest := root.list([]*x509.Certificate{leaf}, func(l *x509.RevocationList) { l.ThisUpdate = now.Add(-time.Minute) })
	q.Revocation, q.CRLs = validation.RevocationOfAll, []*validation.CRL{root.list(nil), newest}
	mustFail(t, "an older list without it", q, "revocation", "revoked on")
	released := root.list(nil, func(l *x509.RevocationList) { l.ThisUpdate = now.Add(-time.Second) })
	q.CRLs = append(q.CRLs, released)
	mustPass(t, "a newer list without it", q)
}

// A public CA's list may have a million entries. It is read without a copy of them.
func TestAListOfFiftyMegabytesIsRead(t *testing.T) {
	root := newRoot(t, "root")
	leaf := root.leaf()
	entry := func(serial []byte) []byte {
		var b cryptobyte.Builder
		b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
			b.AddASN1(cbasn1.INTEGER, func(b *cryptobyte.Builder) { b.AddBytes(serial) })
			b.AddASN1UTCTime(now)
		})
		return b.BytesOrPanic()
	}
	one := entry(append([]byte{1}, make([]byte, 15)...))
	entries := make([]byte, 0, 51<<20)
	for len(entries) < 50<<20 {
		entries = append(entries, one...)
	}
	entries = append(entries, entry(leaf.SerialNumber.Bytes())...)
	algorithm := []byte{0x30, 10, 6, 8, 0x2a, 0x86, 0x48, 0xce, 0x3d, 4, 3, 2} // ecdsa-with-SHA256
	signed := sequence([]byte{2, 1, 1}, algorithm, root.cert.RawSubject, utc(now.Add(-time.Hour)), utc(now.Add(time.Hour)),
		sequence(entries))
	var b cryptobyte.Builder
	b.AddASN1BitString(signature(t, root.key, signed))
	l, err := validation.ParseCRL(sequence(signed, algorithm, b.BytesOrPanic()))
	if err != nil {
		t.Fatal(err)
	}
	q := query(t, leaf, nil, root.cert)
	q.Revocation, q.CRLs = validation.RevocationOfAll, []*validation.CRL{l}
	mustFail(t, "the last of all entries", q, "revocation", "revoked on")
	q.Target = parse(t, root.leaf())[0]
	mustPass(t, "not listed", q)
	q.Strict = true
	mustFail(t, "a list without extensions", q, "revocation", "breaks a rule for CAs")
}

func TestOCSPAnswersDecide(t *testing.T) {
	root := newRoot(t, "root")
	leaf := root.leaf()
	responder := &authority{t: t, key: newKey(t)}
	appointed := func(changes ...change) *x509.Certificate {
		return root.sign(&x509.Certificate{Subject: pkix.Name{CommonName: "responder"},
			ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageOCSPSigning}}, responder.key.Public(), changes...)
	}
	answer := func(by *x509.Certificate, key *authority, change func(*ocsp.Response)) *validation.OCSP {
		t.Helper()
		r := ocsp.Response{Status: ocsp.Good, SerialNumber: leaf.SerialNumber, ThisUpdate: now.Add(-time.Minute),
			NextUpdate: now.Add(time.Minute)}
		if by != root.cert {
			r.Certificate = by
		}
		if change != nil {
			change(&r)
		}
		der, err := ocsp.CreateResponse(root.cert, by, r, key.key)
		if err != nil {
			t.Fatal(err)
		}
		o, err := validation.ParseOCSP(der)
		if err != nil {
			t.Fatal(err)
		}
		return o
	}
	revoked := func(r *ocsp.Response) {
		r.Status, r.RevokedAt, r.RevocationReason = ocsp.Revoked, now.Add(-time.Hour), ocsp.Superseded
	}
	q := query(t, leaf, nil, root.cert)
	q.Revocation = validation.RevocationOfAll
	with := func(a *validation.OCSP) validation.Query { q := q; q.Answers = []*validation.OCSP{a}; return q }

	mustPass(t, "by the CA", with(answer(root.cert, root, nil)))
	mustPass(t, "by a responder of the CA", with(answer(appointed(), responder, nil)))
	mustFail(t, "revoked", with(answer(appointed(), responder, revoked)), "revocation", "superseded")
	mustFail(t, "unknown", with(answer(root.cert, root, func(r *ocsp.Response) { r.Status = ocsp.Unknown })), "revocation",
		"does not know it")
	mustFail(t, "about another", with(answer(root.cert, root, func(r *ocsp.Response) { r.SerialNumber = big.NewInt(1 << 40) })),
		"revocation", "no list and no answer")
	mustFail(t, "stale", with(answer(root.cert, root, func(r *ocsp.Response) { r.NextUpdate = now.Add(-time.Second) })),
		"revocation", "stale")
	mustFail(t, "by a leaf of the CA",
		with(answer(appointed(func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} }),
			responder, nil)), "revocation", "no OCSPSigning")
	mustFail(t, "by an expired responder",
		with(answer(appointed(func(c *x509.Certificate) { c.NotAfter = now.Add(-time.Second) }), responder, nil)), "revocation", "expired")
	other := newRoot(t, "root")
	mustFail(t, "by another CA", with(answer(other.cert, other, func(r *ocsp.Response) { r.Certificate = nil })),
		"revocation", "neither the CA")

	gone := appointed()
	both := with(answer(gone, responder, nil))
	both.CRLs = []*validation.CRL{root.list([]*x509.Certificate{gone})}
	if r := validation.Verify(context.Background(), both); !r.Valid { // the list says of the leaf that it is good
		t.Error(r.Failed())
	}
	both.CRLs = []*validation.CRL{root.list([]*x509.Certificate{leaf})}
	mustFail(t, "good in the answer, revoked in the list", both, "revocation", "revocation list")
}
