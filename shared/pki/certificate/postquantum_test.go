package certificate_test

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// vectors returns the third-party test files that match a pattern, as DER by name.
func vectors(t testing.TB, pattern string) map[string][]byte {
	t.Helper()
	files, err := filepath.Glob(filepath.Join("testdata", "postquantum", pattern))
	if err != nil || len(files) == 0 {
		t.Fatalf("no file fits %s: %v", pattern, err)
	}
	out := map[string][]byte{}
	for _, f := range files {
		b, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}
		block, _ := pem.Decode(b)
		if block == nil {
			t.Fatalf("%s is no PEM", f)
		}
		out[filepath.Base(f)] = block.Bytes
	}
	return out
}

func TestKeysAndCertificatesOfOthersAreRead(t *testing.T) {
	parsed := map[string]*x509.Certificate{}
	for name, der := range vectors(t, "*.crt") {
		c, err := certificate.Parse(der)
		if err != nil {
			t.Fatal(name, err)
		}
		parsed[name] = c
	}
	// Those of ML-KEM, whose keys cannot sign, are signed by the keys of the others.
	issuers := map[string]string{"ML-KEM-512.crt": "ML-DSA-44.crt", "ML-KEM-768.crt": "ML-DSA-65.crt", "ML-KEM-1024.crt": "ML-DSA-87.crt"}
	for name, c := range parsed {
		if k := strings.TrimSuffix(name, ".crt"); algorithm.Name(certificate.KeyOf(c)) != k {
			t.Errorf("%s has a key of %s", name, algorithm.Name(certificate.KeyOf(c)))
		}
		issuer := parsed[cmp.Or(issuers[name], name)]
		if err := certificate.CheckSignature(c.Raw, c.SignatureAlgorithm, certificate.KeyOf(issuer)); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	for _, pattern := range []string{"ML-*.priv", "SLH-*.priv", "draft-*.priv"} {
		for name, der := range vectors(t, pattern) {
			k, err := certificate.ParseKey(der)
			if err != nil {
				t.Errorf("%s: %v", name, err)
				continue
			}
			base, form := strings.TrimSuffix(name, ".priv"), certificate.KeyForm("")
			for _, f := range []certificate.KeyForm{certificate.SeedForm, certificate.ExpandedForm, certificate.BothForms} {
				if short, ok := strings.CutSuffix(base, "-"+string(f)); ok {
					base, form = short, f
				}
			}
			if !certificate.SameKey(k.Public(), certificate.KeyOf(parsed[base+".crt"])) {
				t.Errorf("%s is not the key of its certificate", name)
			}
			if again, err := certificate.EncodeKeyAs(k, form); err != nil || !bytes.Equal(again, der) {
				t.Errorf("%s is written otherwise than it was: %v", name, err)
			}
		}
	}
}

func TestAFormThatAKeyDoesNotHaveIsRefused(t *testing.T) {
	whole, err := certificate.ParseKey(vectors(t, "ML-DSA-65-expanded.priv")["ML-DSA-65-expanded.priv"])
	if err != nil {
		t.Fatal(err)
	}
	for _, x := range []struct {
		key  crypto.Signer
		form certificate.KeyForm
	}{{whole, certificate.SeedForm}, {whole, certificate.BothForms}, {whole, "raw"},
		{key(t, algorithm.P384), certificate.SeedForm}, {key(t, algorithm.SLHDSASHA2128f), certificate.ExpandedForm}} {
		if _, err := certificate.EncodeKeyAs(x.key, x.form); !fault.HasReason(err, "key-format") {
			t.Errorf("%s as %s: %v", algorithm.Name(x.key.Public()), x.form, err)
		}
	}
}

func TestPrivateKeysWhosePartsContradictAreRefused(t *testing.T) {
	for name, der := range vectors(t, "bad-*.priv") {
		if _, err := certificate.ParseKey(der); !fault.HasReason(err, "bad-key") {
			t.Errorf("%s: %v", name, err)
		}
	}
	for _, k := range []algorithm.Key{algorithm.MLDSA65, algorithm.MLDSA87, algorithm.SLHDSASHA2128f, algorithm.MLKEM768,
		algorithm.CompositeMLDSA65P384} {
		raw := key(t, k).(*algorithm.PrivateKey).Bytes()
		if _, err := algorithm.OpenPrivateKey(k, raw); err != nil {
			t.Errorf("%s: its own key: %v", k, err)
		}
		if k == algorithm.CompositeMLDSA65P384 {
			raw[34]++ // in the ASN.1; other bytes make another good key
		} else {
			raw[len(raw)-1] ^= 1
		}
		// The last bytes of ML-KEM are random on their own: what precedes them is checked above.
		if _, err := algorithm.OpenPrivateKey(k, raw); k != algorithm.MLKEM768 && !fault.HasReason(err, "bad-key") {
			t.Errorf("%s with a changed bit: %v", k, err)
		}
	}
}

func TestKeysThatStandWithoutATagAreRead(t *testing.T) {
	made := key(t, algorithm.MLDSA44).(*algorithm.PrivateKey)
	public := made.Public().(*algorithm.PublicKey).Bytes()
	seed, err := certificate.EncodeKey(made)
	if err != nil {
		t.Fatal(err)
	}
	head := seed[2 : len(seed)-36] // version and algorithm
	for name, bare := range map[string][]byte{"seed": made.Seed(), "key": made.Bytes(),
		"key and public key": append(made.Bytes(), public...)} {
		k, err := certificate.ParseKey(sequence(bytes.Clone(head), octets(bare)))
		if err != nil || !certificate.SameKey(k.Public(), made.Public()) {
			t.Errorf("%s: %v", name, err)
		}
	}
	other := key(t, algorithm.MLDSA44).Public().(*algorithm.PublicKey).Bytes()
	if _, err := certificate.ParseKey(sequence(bytes.Clone(head), octets(append(made.Bytes(), other...)))); !fault.HasReason(err,
		"bad-key") {
		t.Error("with another public key:", err)
	}
}

func value(tag byte, content ...[]byte) []byte {
	all := bytes.Join(content, nil)
	return append([]byte{tag, 0x82, byte(len(all) >> 8), byte(len(all))}, all...)
}

func sequence(content ...[]byte) []byte { return short(0x30, bytes.Join(content, nil)) }
func octets(content []byte) []byte      { return short(0x04, content) }

// short writes a length in as few bytes as DER wants.
func short(tag byte, content []byte) []byte {
	if n := len(content); n < 0x80 {
		return append([]byte{tag, byte(n)}, content...)
	} else if n < 0x100 {
		return append([]byte{tag, 0x81, byte(n)}, content...)
	}
	return value(tag, content)
}

func TestPublicKeysThatBreakTheRulesAreRefused(t *testing.T) {
	pub := key(t, algorithm.MLDSA44).Public().(*algorithm.PublicKey).Bytes()
	oid := []byte{6, 9, 0x60, 0x86, 0x48, 1, 0x65, 3, 4, 3, 17}
	bits := append([]byte{0}, pub...)
	good := sequence(sequence(oid), short(3, bits))
	if _, err := certificate.ParsePublicKey(good); err != nil {
		t.Fatal(err)
	}
	for name, der := range map[string][]byte{
		"NULL parameters":           sequence(sequence(oid, []byte{5, 0}), short(3, bits)),
		"a byte too few":            sequence(sequence(oid), short(3, bits[:len(bits)-1])),
		"a byte too many":           sequence(sequence(oid), short(3, append(bytes.Clone(bits), 0))),
		"unused bits":               sequence(sequence(oid), short(3, append([]byte{1}, pub...))),
		"a wrapped key":             sequence(sequence(oid), short(3, append([]byte{0}, octets(pub)...))),
		"bytes after it":            append(bytes.Clone(good), 0),
		"bytes inside":              sequence(sequence(oid), short(3, bits), []byte{5, 0}),
		"a length in too long form": sequence(value(0x30, oid), short(3, bits)),
		"no key":                    sequence(sequence(oid)),
	} {
		if _, err := certificate.ParsePublicKey(der); !fault.HasReason(err, "bad-key") {
			t.Errorf("%s: %v", name, err)
		}
	}
	kem := bytes.Repeat([]byte{0xff}, 1184) // coefficients above the modulus
	if _, err := algorithm.NewPublicKey(algorithm.MLKEM768, kem); !fault.HasReason(err, "bad-key") {
		t.Error("a key of ML-KEM outside of its range:", err)
	}
}

func TestRequestsOfPostQuantumKeysAreProved(t *testing.T) {
	template := &x509.CertificateRequest{Subject: pkix.Name{CommonName: "app"}, DNSNames: []string{"app.example"}}
	for _, k := range []algorithm.Key{algorithm.MLDSA44, algorithm.MLDSA65, algorithm.MLDSA87, algorithm.SLHDSASHA2128f,
		algorithm.CompositeMLDSA65P384, algorithm.P384, algorithm.P521} {
		signer := key(t, k)
		der, err := certificate.CreateRequest(template, signer)
		if k == algorithm.SLHDSASHA2128f {
			if _, read := certificate.ReadRequest(der); err != nil || !fault.HasReason(read, "csr-too-large") {
				t.Errorf("%s: %v, %v", k, err, read)
			}
			continue
		}
		if err != nil {
			t.Fatal(k, err)
		}
		r, err := certificate.ParseRequest(der)
		if err != nil {
			t.Errorf("%s: %v", k, err)
			continue
		}
		if !certificate.SameKey(r.PublicKey, signer.Public()) || r.Subject.CommonName != "app" || len(r.DNSNames) != 1 {
			t.Errorf("%s: the request came back as %+v", k, r.Subject)
		}
		_, err = certificate.ParseTLSRequest(der)
		if k.PostQuantum() != fault.HasReason(err, "post-quantum-key") || !k.PostQuantum() && err != nil {
			t.Errorf("%s for TLS: %v", k, err)
		}
		forged := bytes.Replace(der, []byte("app.example"), []byte("apq.example"), 1)
		if _, err := certificate.ParseRequest(forged); !fault.HasReason(err, "bad-csr-signature") {
			t.Errorf("%s with another name: %v", k, err)
		}
	}
	if _, err := certificate.CreateRequest(template, key(t, algorithm.MLKEM768)); !fault.HasReason(err, "cannot-sign") {
		t.Error("a request of a key that cannot sign:", err)
	}
}

func TestSigningWithTheKeyOfAnotherCAIsRefused(t *testing.T) {
	issuer, _ := ca(t, "issuer", nil, certificate.Signing{})
	if _, err := certificate.Create(leafTemplate(), issuer, key(t, algorithm.P384).Public(),
		certificate.Signing{Key: key(t, algorithm.P384)}); !fault.HasReason(err, "sign") {
		t.Error(err)
	}
}

func TestCAsWithoutAKeyIdentifierGetTheirOwn(t *testing.T) {
	var ids [][]byte
	for range 2 {
		signer := key(t, algorithm.MLDSA87)
		template := leafTemplate()
		template.IsCA, template.BasicConstraintsValid, template.KeyUsage, template.Subject = true, true, x509.KeyUsageCertSign, pkix.Name{CommonName: "root"}
		root := create(t, template, template, signer.Public(), certificate.Signing{Key: signer})
		if !certificate.SelfSigned(root) {
			t.Error("the root does not verify itself")
		}
		ids = append(ids, root.SubjectKeyId)
	}
	if len(ids[0]) != 20 || bytes.Equal(ids[0], ids[1]) {
		t.Errorf("%x and %x", ids[0], ids[1])
	}
}

// damaged signs, and each signature has a wrong bit.
type damaged struct{ crypto.Signer }

func (d damaged) Sign(_ io.Reader, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	s, err := d.Signer.Sign(rand.Reader, digest, opts)
	if err == nil {
		s[len(s)-1] ^= 1
	}
	return s, err
}

func TestSignaturesOfABrokenTokenLeaveNothing(t *testing.T) {
	issuer, keys := ca(t, "issuer", nil, certificate.Signing{})
	for _, broken := range []certificate.Signing{{Key: damaged{keys.Key}}, {Key: keys.Key, Alternative: damaged{keys.Alternative}}} {
		if _, err := certificate.Create(leafTemplate(), issuer, key(t, algorithm.P384).Public(), broken); !fault.HasReason(err, "sign") {
			t.Error(err)
		}
	}
}

// FuzzKeys checks that we agree with crypto/x509 on the keys that it reads, and that post-quantum keys round-trip.
func FuzzKeys(f *testing.F) {
	for _, der := range vectors(f, "*.priv") {
		if len(der) < 4<<10 {
			f.Add(der)
		}
	}
	for _, k := range []algorithm.Key{algorithm.P384, algorithm.MLDSA44} {
		pub, err := certificate.EncodePublicKey(key(f, k).Public())
		if err != nil {
			f.Fatal(err)
		}
		f.Add(pub)
	}
	f.Fuzz(func(t *testing.T, der []byte) {
		k, err := certificate.ParseKey(der)
		if known, classical := x509.ParsePKCS8PrivateKey(der); classical == nil && err == nil &&
			!certificate.SameKey(k.Public(), known.(crypto.Signer).Public()) {
			t.Error("crypto/x509 reads another private key")
		}
		if p, ok := k.(*algorithm.PrivateKey); ok && err == nil {
			again, err := certificate.EncodeKey(p)
			if err != nil {
				t.Fatal(err)
			}
			if back, err := certificate.ParseKey(again); err != nil || !certificate.SameKey(back.Public(), p.Public()) {
				t.Errorf("written and read again: %v", err)
			}
		}
		pub, err := certificate.ParsePublicKey(der)
		if known, classical := x509.ParsePKIXPublicKey(der); classical == nil && (err != nil || !certificate.SameKey(pub, known)) {
			t.Errorf("crypto/x509 reads another public key: %v", err)
		}
		if p, ok := pub.(*algorithm.PublicKey); ok && err == nil {
			if again, err := certificate.EncodePublicKey(p); err != nil || !bytes.Equal(again, der) {
				t.Errorf("a public key has two forms: %v", err)
			}
		}
	})
}
