package validation_test

import (
	"bytes"
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"math/big"
	"net"
	"net/url"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"

	"github.com/cassandra-security-manager/csm/shared/pki/validation"
)

var now = time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)

// authority is a CA of a test, with its certificate.
type authority struct {
	t    testing.TB
	key  crypto.Signer
	cert *x509.Certificate
}

var serial int64

// change alters the template of a certificate before it is signed.
type change func(*x509.Certificate)

func newKey(t testing.TB) crypto.Signer {
	t.Helper()
	k, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return k
}

func caTemplate(name string) *x509.Certificate {
	return &x509.Certificate{Subject: pkix.Name{CommonName: name}, IsCA: true, BasicConstraintsValid: true, MaxPathLen: -1,
		KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign}
}

func newRoot(t testing.TB, name string, changes ...change) *authority {
	a := &authority{t: t, key: newKey(t)}
	template := caTemplate(name)
	a.cert = template
	a.cert = a.sign(template, a.key.Public(), changes...)
	return a
}

func (a *authority) sign(c *x509.Certificate, public crypto.PublicKey, changes ...change) *x509.Certificate {
	a.t.Helper()
	out, err := x509.ParseCertificate(a.raw(c, public, changes...))
	if err != nil {
		a.t.Fatal(err)
	}
	return out
}

func (a *authority) raw(c *x509.Certificate, public crypto.PublicKey, changes ...change) []byte {
	a.t.Helper()
	serial++
	c.SerialNumber, c.NotBefore, c.NotAfter = big.NewInt(serial), now.Add(-time.Hour), now.Add(time.Hour)
	for _, f := range changes {
		f(c)
	}
	der, err := x509.CreateCertificate(rand.Reader, c, a.cert, public, a.key)
	if err != nil {
		a.t.Fatal(err)
	}
	return der
}

// ca makes a CA below this one.
func (a *authority) ca(name string, changes ...change) *authority {
	a.t.Helper()
	below := &authority{t: a.t, key: newKey(a.t)}
	below.cert = a.sign(caTemplate(name), below.key.Public(), changes...)
	return below
}

// cross signs the name and key of another CA.
func (a *authority) cross(o *authority, changes ...change) *x509.Certificate {
	a.t.Helper()
	return a.sign(caTemplate(o.cert.Subject.CommonName), o.key.Public(), changes...)
}

func leafTemplate() *x509.Certificate {
	return &x509.Certificate{Subject: pkix.Name{CommonName: "n1"}, DNSNames: []string{"n1.example"},
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}}
}

// leaf makes a certificate for n1.example.
func (a *authority) leaf(changes ...change) *x509.Certificate {
	a.t.Helper()
	return a.sign(leafTemplate(), newKey(a.t).Public(), changes...)
}

// rawLeaf makes one that crypto/x509 may write and not read.
func (a *authority) rawLeaf(changes ...change) []byte {
	a.t.Helper()
	return a.raw(leafTemplate(), newKey(a.t).Public(), changes...)
}

func read(t testing.TB, der []byte) *validation.Certificate {
	t.Helper()
	c, err := validation.Parse(der)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func parse(t testing.TB, certs ...*x509.Certificate) (out []*validation.Certificate) {
	t.Helper()
	for _, c := range certs {
		out = append(out, read(t, c.Raw))
	}
	return out
}

func query(t testing.TB, leaf *x509.Certificate, chain []*x509.Certificate, anchors ...*x509.Certificate) validation.Query {
	t.Helper()
	return validation.Query{Target: parse(t, leaf)[0], Chain: parse(t, chain...), Anchors: parse(t, anchors...), At: now}
}

// mustFail demands that the first failed check has this name, and that its message holds each of some words.
func mustFail(t testing.TB, what string, q validation.Query, check string, words ...string) *validation.Result {
	t.Helper()
	r := validation.Verify(context.Background(), q)
	failed := r.Failed()
	if r.Valid || len(failed) == 0 || failed[0].Name != check || failed[0].Remedy == "" ||
		!strings.HasPrefix(failed[0].Section, "RFC ") && !strings.HasPrefix(failed[0].Section, "ITU") {
		t.Fatalf("%s: valid = %t, %+v; want a failed %s", what, r.Valid, failed, check)
	}
	for _, w := range words {
		if !strings.Contains(failed[0].Message, w) {
			t.Errorf("%s: %q is not in %q", what, w, failed[0].Message)
		}
	}
	return r
}

func mustPass(t testing.TB, what string, q validation.Query) *validation.Result {
	t.Helper()
	r := validation.Verify(context.Background(), q)
	if !r.Valid || len(r.Failed()) > 0 {
		t.Fatalf("%s: %+v", what, r.Failed())
	}
	return r
}

func sequence(parts ...[]byte) []byte {
	var b cryptobyte.Builder
	b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
		for _, p := range parts {
			b.AddBytes(p)
		}
	})
	return b.BytesOrPanic()
}

func set(inner []byte) []byte { return wrap(cbasn1.SET, inner) }

// tagged wraps with a constructed tag of the context.
func tagged(n uint8, inner []byte) []byte {
	return wrap(cbasn1.Tag(n).ContextSpecific().Constructed(), inner)
}

func wrap(tag cbasn1.Tag, inner []byte) []byte {
	var b cryptobyte.Builder
	b.AddASN1(tag, func(b *cryptobyte.Builder) { b.AddBytes(inner) })
	return b.BytesOrPanic()
}

// resign signs what crypto/x509 would not write, with the algorithm of another certificate of the same CA.
func (a *authority) resign(like *x509.Certificate, tbs []byte) []byte {
	a.t.Helper()
	var whole, signed, algorithm cryptobyte.String
	in := cryptobyte.String(like.Raw)
	if !in.ReadASN1(&whole, cbasn1.SEQUENCE) || !whole.ReadASN1Element(&signed, cbasn1.SEQUENCE) ||
		!whole.ReadASN1Element(&algorithm, cbasn1.SEQUENCE) {
		a.t.Fatal("not a certificate")
	}
	var b cryptobyte.Builder
	b.AddASN1BitString(signature(a.t, a.key, tbs))
	return sequence(tbs, algorithm, b.BytesOrPanic())
}

// plain signs a certificate again as one of version 1: without extensions.
func (a *authority) plain(c *x509.Certificate) []byte {
	version := []byte{0xa0, 3, 2, 1, 2}
	_, rest, _ := bytes.Cut(c.RawTBSCertificate, version)
	end := bytes.Index(rest, c.RawSubjectPublicKeyInfo) + len(c.RawSubjectPublicKeyInfo)
	return a.resign(c, sequence(rest[:end]))
}

func utc(at time.Time) []byte {
	var b cryptobyte.Builder
	b.AddASN1UTCTime(at)
	return b.BytesOrPanic()
}

func signature(t testing.TB, key crypto.Signer, signed []byte) []byte {
	t.Helper()
	digest := sha256.Sum256(signed)
	s, err := key.Sign(rand.Reader, digest[:], crypto.SHA256)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// everything gives a CA each extension that validation reads and crypto/x509 writes.
func everything(c *x509.Certificate) {
	_, network, _ := net.ParseCIDR("10.0.0.0/8")
	c.PermittedDNSDomains, c.PermittedIPRanges, c.PermittedEmailAddresses, c.PermittedURIDomains = []string{"example"}, []*net.IPNet{network}, []string{"ada@example"}, []string{".example"}
	c.ExcludedDNSDomains, c.PermittedDNSDomainsCritical = []string{"other.example"}, true
	c.DNSNames, c.IPAddresses, c.EmailAddresses, c.URIs = []string{"a.example"}, []net.IP{{10, 0, 0,
		1}}, []string{"ada@example"}, []*url.URL{{Scheme: "https", Host: "a.example"}}
	c.CRLDistributionPoints, c.OCSPServer = []string{"http://csm.example/1.crl"}, []string{"http://csm.example/ocsp"}
	c.ExtKeyUsage, c.MaxPathLen = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}, 2
	issuer := append([]byte{0xa1, 5, 0x82, 3}, "a.b"...)
	extension(35, false, sequence([]byte{0x80, 1, 7}, issuer, []byte{0x82, 1, 9}))(c)
}

// mapPolicy gives a CA one policy, maps it to another, and demands an explicit policy below (RFC 5280, 4.2.1.5 and 4.2.1.11).
func mapPolicy(one, two x509.OID) change {
	return func(c *x509.Certificate) {
		from, _ := one.MarshalBinary()
		to, _ := two.MarshalBinary()
		c.Policies = []x509.OID{one}
		c.ExtraExtensions = append(c.ExtraExtensions,
			pkix.Extension{Id: asn1.ObjectIdentifier{2, 5, 29, 33}, Critical: true,
				Value: sequence(sequence(wrap(cbasn1.OBJECT_IDENTIFIER, from), wrap(cbasn1.OBJECT_IDENTIFIER, to)))},
			pkix.Extension{Id: asn1.ObjectIdentifier{2, 5, 29, 36}, Critical: true, Value: sequence([]byte{0x80, 1, 0, 0x81, 1, 5})})
	}
}

func policyID(t testing.TB, s string) x509.OID {
	id, err := x509.ParseOID(s)
	if err != nil {
		t.Fatal(err)
	}
	return id
}
