package issuance

import (
	"bytes"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func TestARenewalHasTheShapeOfWhatItReplaces(t *testing.T) {
	issuer, _ := issuerOf(t, algorithm.P384)
	begin := time.Date(2026, time.March, 1, 12, 0, 0, 0, time.UTC)
	of := func(alg algorithm.Key, begin time.Time, change func(*x509.Certificate)) shape {
		t.Helper()
		key, err := algorithm.Generate(alg, rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		spki, err := x509.MarshalPKIXPublicKey(key.Public())
		if err != nil {
			t.Fatal(err)
		}
		serial, err := certificate.Serial(rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		id := make([]byte, 20)
		_, _ = rand.Read(id)
		tmpl := &x509.Certificate{SerialNumber: serial, Subject: pkix.Name{CommonName: "n1"}, DNSNames: []string{"n1.example"},
			NotBefore: begin, NotAfter: begin.Add(90 * day),
			KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: serverAndClient, SubjectKeyId: id,
			CRLDistributionPoints: []string{fmt.Sprintf("http://csm1.example/crl/%d", serial.Bit(0))}}
		change(tmpl)
		how := schemeOf(x509.ECDSAWithSHA384)
		tbs, err := encodeTBS(tmpl, issuer, how.Identifier, spki)
		if err != nil {
			t.Fatal(err)
		}
		der, err := assembleCertificate(tbs, how.Identifier, dummySignature())
		if err != nil {
			t.Fatal(err)
		}
		c, err := certificate.Parse(der)
		if err != nil {
			t.Fatal(err)
		}
		s, ok := shapeOf(c)
		if !ok {
			t.Fatal("no shape")
		}
		return s
	}
	same := func(*x509.Certificate) {}
	first := of(algorithm.P384, begin, same)
	for range 8 { // half of them belong to another list
		if of(algorithm.P384, begin.Add(60*day), same) != first {
			t.Fatal("a renewal has another shape")
		}
	}
	hybrid := func(signature string) shape {
		return of(algorithm.P384, begin, func(c *x509.Certificate) {
			c.ExtraExtensions = []pkix.Extension{{Id: oidSecondSignature, Value: []byte(signature)}}
		})
	}
	if hybrid("one") != hybrid("two") || hybrid("one") == hybrid("longer") {
		t.Error("of a second signature only the length counts")
	}
	for what, other := range map[string]shape{
		"a second signature":     hybrid("one"),
		"another kind of key":    of(algorithm.P521, begin, same),
		"another form of a date": of(algorithm.P384, begin.AddDate(24, 0, 0), same),
		"another name":           of(algorithm.P384, begin, func(c *x509.Certificate) { c.DNSNames = []string{"n2.example"} }),
		"another subject":        of(algorithm.P384, begin, func(c *x509.Certificate) { c.Subject.CommonName = "n2" }),
		"another usage":          of(algorithm.P384, begin, func(c *x509.Certificate) { c.ExtKeyUsage = clientOnly }),
		"a shorter key id":       of(algorithm.P384, begin, func(c *x509.Certificate) { c.SubjectKeyId = []byte{1} }),
		"no revocation list":     of(algorithm.P384, begin, func(c *x509.Certificate) { c.CRLDistributionPoints = nil }),
		"one more extension": of(algorithm.P384, begin, func(c *x509.Certificate) {
			c.ExtraExtensions = []pkix.Extension{{Id: []int{1, 2, 3}, Value: bytes.Repeat([]byte{1}, 3)}}
		}),
	} {
		if other == first {
			t.Errorf("%s has the same shape", what)
		}
	}
}

func TestShapesTakeABoundedRoom(t *testing.T) {
	var s shapeCache
	for i := range maxShapes + 1 {
		s.add(shape{byte(i), byte(i >> 8), byte(i >> 16)})
	}
	if len(s.good) > maxShapes || !s.contains(shape{byte(maxShapes & 0xff), byte(maxShapes >> 8 & 0xff), byte(maxShapes >> 16)}) {
		t.Errorf("%d shapes are kept", len(s.good))
	}
}
