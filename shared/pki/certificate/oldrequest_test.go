//go:build components

package certificate_test

import (
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// signRequest signs a P-384 request with the given DER attributes; nil omits the field.
func signRequest(t *testing.T, key crypto.Signer, subject string, attributes []byte) []byte {
	t.Helper()
	spki, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		t.Fatal(err)
	}
	name, err := asn1.Marshal(pkix.Name{CommonName: subject}.ToRDNSequence())
	if err != nil {
		t.Fatal(err)
	}
	var info cryptobyte.Builder
	info.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
		b.AddASN1Int64(0)
		b.AddBytes(name)
		b.AddBytes(spki)
		b.AddBytes(attributes)
	})
	h := crypto.SHA384.New()
	h.Write(info.BytesOrPanic())
	signature, err := key.Sign(rand.Reader, h.Sum(nil), crypto.SHA384)
	if err != nil {
		t.Fatal(err)
	}
	var whole cryptobyte.Builder
	whole.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
		b.AddBytes(info.BytesOrPanic())
		b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
			b.AddASN1ObjectIdentifier(asn1.ObjectIdentifier{1, 2, 840, 10045, 4, 3, 3})
		})
		b.AddASN1BitString(signature)
	})
	return whole.BytesOrPanic()
}

// extensions is the field of attributes with one DNS name under the attribute of this id.
func extensions(id asn1.ObjectIdentifier, dns string) []byte {
	var b cryptobyte.Builder
	sequence := func(b *cryptobyte.Builder, f cryptobyte.BuilderContinuation) { b.AddASN1(cbasn1.SEQUENCE, f) }
	b.AddASN1(cbasn1.Tag(0).ContextSpecific().Constructed(), func(b *cryptobyte.Builder) {
		sequence(b, func(b *cryptobyte.Builder) {
			b.AddASN1ObjectIdentifier(id)
			b.AddASN1(cbasn1.SET, func(b *cryptobyte.Builder) {
				sequence(b, func(b *cryptobyte.Builder) {
					sequence(b, func(b *cryptobyte.Builder) {
						b.AddASN1ObjectIdentifier(asn1.ObjectIdentifier{2, 5, 29, 17})
						b.AddASN1(cbasn1.OCTET_STRING, func(b *cryptobyte.Builder) {
							sequence(b, func(b *cryptobyte.Builder) {
								b.AddASN1(cbasn1.Tag(2).ContextSpecific(), func(b *cryptobyte.Builder) { b.AddBytes([]byte(dns)) })
							})
						})
					})
				})
			})
		})
	})
	return b.BytesOrPanic()
}

func TestRequestsThatOpenSSLReadsAreRead(t *testing.T) {
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	microsoft := asn1.ObjectIdentifier{1, 3, 6, 1, 4, 1, 311, 2, 1, 14}
	for name, x := range map[string]struct {
		attributes []byte
		dns        string
	}{
		"without attributes":         {nil, ""},
		"with Microsoft's attribute": {extensions(microsoft, "billing.example"), "billing.example"},
		"with the attribute of PKCS #9": {extensions(asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 9, 14}, "billing.example"),
			"billing.example"},
		"with an attribute of their own": {extensions(asn1.ObjectIdentifier{1, 2, 3, 4}, "billing.example"), ""},
	} {
		der := signRequest(t, key, "billing", x.attributes)
		cmd := exec.Command("openssl", "req", "-inform", "DER", "-noout", "-verify", "-text")
		cmd.Stdin = strings.NewReader(string(der))
		if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), x.dns) {
			t.Fatalf("%s: openssl: %v\n%s", name, err, out)
		}
		r, err := certificate.ParseRequest(der)
		if err != nil || r.Subject.CommonName != "billing" || strings.Join(r.DNSNames, " ") != x.dns || string(r.Raw) != string(der) {
			t.Errorf("%s: %+v, %v", name, r, err)
			continue
		}
		der[len(der)-5] ^= 1
		if _, err := certificate.ParseRequest(der); !fault.HasReason(err, "bad-csr-signature") {
			t.Errorf("%s: a changed signature gives %v", name, err)
		}
	}
	_, err = certificate.ParseRequest(signRequest(t, key, "shop", extensions(microsoft, "bücher.example")))
	if !fault.HasReason(err, "bad-csr") || !strings.Contains(err.Error(), "xn--") {
		t.Errorf("a name with an umlaut: %v", err)
	}
}

func TestOneRequestIsFoundInEveryFormThatPeopleHave(t *testing.T) {
	s := newShell(t)
	for _, name := range []string{"one", "two"} {
		s.run("openssl", append([]string{"req", "-new", "-keyout", name + ".key", "-out", name + ".csr", "-subj", "/CN=" + name},
			p384...)...)
	}
	s.run("openssl", "req", "-in", "one.csr", "-outform", "DER", "-out", "one.der")
	one, der := s.read("one.csr"), s.read("one.der")
	files := spellings(append(s.read("one.key"), one...))
	files["DER"], files["the same request twice"] = der, append(append([]byte{}, one...), one...)
	files["behind half a key"] = append(s.read("one.key")[:100], append([]byte("\n"), one...)...)
	files["the label of older tools"] = []byte(strings.ReplaceAll(string(one), "CERTIFICATE REQUEST", "NEW CERTIFICATE REQUEST"))
	for name, data := range files {
		if got, err := certificate.FindRequest(data); err != nil || string(got) != string(der) {
			t.Errorf("%s: %d bytes, %v", name, len(got), err)
		}
	}
	for reason, data := range map[string][]byte{"several-requests": append(one, s.read("two.csr")...),
		"bad-csr": s.read("one.key"), "bad-pem": one[:len(one)/2]} {
		if _, err := certificate.FindRequest(data); !fault.HasReason(err, reason) {
			t.Errorf("%v, want %s", err, reason)
		}
	}
}
