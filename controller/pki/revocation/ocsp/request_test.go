package ocsp

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"math/big"
	"slices"
	"testing"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"
	reference "golang.org/x/crypto/ocsp"
)

// stranger is an issuer with a name and a key.
var stranger = &x509.Certificate{RawSubject: []byte{0x30, 0}, RawSubjectPublicKeyInfo: []byte{0x30, 9, 0x30, 3, 6, 1, 0x2a, 3, 2, 0, 1}}

func ask(t testing.TB, n int, more func(b *cryptobyte.Builder)) []byte {
	t.Helper()
	return askOf(t, stranger, n, more)
}

// askOf encodes a request that names a certificate n times, with what a test adds after the list.
func askOf(t testing.TB, issuer *x509.Certificate, n int, more func(b *cryptobyte.Builder)) []byte {
	t.Helper()
	one, err := reference.CreateRequest(&x509.Certificate{SerialNumber: big.NewInt(77)}, issuer, nil)
	if err != nil {
		t.Fatal(err)
	}
	s, inner := cryptobyte.String(one), cryptobyte.String(nil)
	for range 3 { // OCSPRequest, TBSRequest, requestList
		if !s.ReadASN1(&inner, cbasn1.SEQUENCE) {
			t.Fatal("no request")
		}
		s = inner
	}
	var b cryptobyte.Builder
	b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
		b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
			b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
				for range n {
					b.AddBytes(inner)
				}
			})
			more(b)
		})
	})
	return b.BytesOrPanic()
}

func extension(id []int, critical bool, value []byte) func(*cryptobyte.Builder) {
	return func(b *cryptobyte.Builder) {
		b.AddASN1(constructed2, func(b *cryptobyte.Builder) {
			b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
				b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
					b.AddASN1ObjectIdentifier(id)
					if critical {
						b.AddASN1Boolean(true)
					}
					b.AddASN1OctetString(value)
				})
			})
		})
	}
}

func octets(n int) []byte {
	var b cryptobyte.Builder
	b.AddASN1OctetString(make([]byte, n))
	return b.BytesOrPanic()
}

func TestRequestsAreReadWithinTheirBounds(t *testing.T) {
	none := func(*cryptobyte.Builder) {}
	other := []int{1, 3, 6, 1, 5, 5, 7, 48, 1, 4} // acceptable response types
	for name, c := range map[string]struct {
		der   []byte
		count int
		nonce bool
	}{
		"one":                        {ask(t, 1, none), 1, false},
		"many":                       {ask(t, MaxCertificates, none), MaxCertificates, false},
		"too many":                   {ask(t, MaxCertificates+1, none), 0, false},
		"none":                       {ask(t, 0, none), 0, false},
		"a nonce":                    {ask(t, 1, extension(oidNonce, false, octets(32))), 1, true},
		"a critical nonce":           {ask(t, 1, extension(oidNonce, true, octets(32))), 1, true},
		"the longest nonce":          {ask(t, 1, extension(oidNonce, false, octets(MaxNonce))), 1, true},
		"a nonce that is too long":   {ask(t, 1, extension(oidNonce, false, octets(MaxNonce+1))), 0, false},
		"an empty nonce":             {ask(t, 1, extension(oidNonce, false, octets(0))), 0, false},
		"another extension":          {ask(t, 1, extension(other, false, nil)), 1, false},
		"another critical extension": {ask(t, 1, extension(other, true, nil)), 0, false},
		"something behind":           {append(ask(t, 1, none), 0), 0, false},
		"nothing":                    {nil, 0, false},
	} {
		r, err := ParseRequest(c.der)
		if (err == nil) != (c.count > 0) {
			t.Errorf("%s: %v", name, err)
		}
		if err == nil && (len(r.Certificates) != c.count || (r.Nonce != nil) != c.nonce ||
			r.Certificates[0].Hash != crypto.SHA1 || r.Certificates[0].Serial.Int64() != 77) {
			t.Errorf("%s: %+v", name, r)
		}
	}
}

func TestResponsesAreForgottenBeforeTheyFillTheMemory(t *testing.T) {
	var c keptResponses
	c.put("first", kept{})
	for i := range 3 * keepAtMost {
		c.put(big.NewInt(int64(i)).String(), kept{})
		if i < keepAtMost*2 {
			if _, ok := c.get("first"); !ok {
				t.Fatalf("what is in use was forgotten after %d", i)
			}
		}
	}
	if n := len(c.younger) + len(c.older); n > 2*keepAtMost {
		t.Errorf("%d are kept", n)
	}
}

func FuzzParseRequest(f *testing.F) {
	f.Add(ask(f, 1, func(*cryptobyte.Builder) {}))
	f.Add(ask(f, 3, extension(oidNonce, false, octets(32))))
	f.Fuzz(func(t *testing.T, der []byte) {
		r, err := ParseRequest(der)
		if err != nil {
			return
		}
		if len(r.Certificates) == 0 || len(r.Certificates) > MaxCertificates || len(r.Nonce) > MaxNonce+4 {
			t.Errorf("%d certificates, %d bytes of nonce", len(r.Certificates), len(r.Nonce))
		}
		if slices.ContainsFunc(r.Certificates, func(id CertID) bool { return !bytes.Contains(der, id.Raw) }) {
			t.Error("a name that is not in the request")
		}
	})
}
