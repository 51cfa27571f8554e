package certificate_test

import (
	"bytes"
	"crypto/x509"
	"crypto/x509/pkix"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func TestPrivateKeysThatBreakTheRulesAreRefused(t *testing.T) {
	made := key(t, algorithm.MLDSA44).(*algorithm.PrivateKey)
	public := append([]byte{0}, made.Public().(*algorithm.PublicKey).Bytes()...)
	version, oid := []byte{2, 1, 0}, []byte{6, 9, 0x60, 0x86, 0x48, 1, 0x65, 3, 4, 3, 17}
	identifier, seed := sequence(oid), octets(short(0x80, made.Seed()))
	for name, good := range map[string][]byte{
		"the seed":               sequence(version, identifier, seed),
		"with attributes":        sequence(version, identifier, seed, []byte{0xa0, 0}),
		"with its public key":    sequence([]byte{2, 1, 1}, identifier, seed, short(0x81, public)),
		"the seed and the whole": sequence(version, identifier, octets(sequence(octets(made.Seed()), octets(made.Bytes())))),
	} {
		if k, err := certificate.ParseKey(good); err != nil || !certificate.SameKey(k.Public(), made.Public()) {
			t.Errorf("%s: %v", name, err)
		}
	}
	other := append([]byte{0}, key(t, algorithm.MLDSA44).Public().(*algorithm.PublicKey).Bytes()...)
	for name, bad := range map[string][]byte{
		"NULL parameters":           sequence(version, sequence(oid, []byte{5, 0}), seed),
		"a short seed":              sequence(version, identifier, octets(short(0x80, made.Seed()[:31]))),
		"a long seed":               sequence(version, identifier, octets(short(0x80, append(made.Seed(), 0)))),
		"bytes after the seed":      sequence(version, identifier, octets(append(short(0x80, made.Seed()), 0))),
		"bytes after the key":       append(sequence(version, identifier, seed), 0),
		"bytes inside":              sequence(version, identifier, seed, []byte{5, 0}),
		"another public key":        sequence([]byte{2, 1, 1}, identifier, seed, short(0x81, other)),
		"a length in too long form": sequence(version, identifier, octets(value(0x80, made.Seed()))),
		"an unknown version":        sequence([]byte{2, 1, 2}, identifier, seed),
		"no key":                    sequence(version, identifier),
	} {
		if _, err := certificate.ParseKey(bad); !fault.HasReason(err, "bad-key") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestSignaturesThatBreakTheRulesAreRefused(t *testing.T) {
	signer := key(t, algorithm.MLDSA44)
	template := leafTemplate()
	c := create(t, template, template, signer.Public(), certificate.Signing{Key: signer})
	oid := []byte{6, 9, 0x60, 0x86, 0x48, 1, 0x65, 3, 4, 3, 17}
	signature := append([]byte{0}, c.Signature...)
	for name, x := range map[string]struct {
		der []byte
		ok  bool
	}{
		"as it is":                {sequence(c.RawTBSCertificate, sequence(oid), short(3, signature)), true},
		"NULL parameters":         {sequence(c.RawTBSCertificate, sequence(oid, []byte{5, 0}), short(3, signature)), false},
		"another algorithm":       {sequence(c.RawTBSCertificate, sequence(append(bytes.Clone(oid[:10]), 18)), short(3, signature)), false},
		"a byte too few":          {sequence(c.RawTBSCertificate, sequence(oid), short(3, signature[:len(signature)-1])), false},
		"a byte too many":         {sequence(c.RawTBSCertificate, sequence(oid), short(3, append(bytes.Clone(signature), 0))), false},
		"bytes after it":          {append(sequence(c.RawTBSCertificate, sequence(oid), short(3, signature)), 0), false},
		"unused bits":             {sequence(c.RawTBSCertificate, sequence(oid), short(3, append([]byte{4}, c.Signature...))), false},
		"no signature":            {sequence(c.RawTBSCertificate, sequence(oid)), false},
		"a signature of no bytes": {sequence(c.RawTBSCertificate, sequence(oid), []byte{3, 1, 0}), false},
	} {
		if err := certificate.CheckSignature(x.der, x509.UnknownSignatureAlgorithm, signer.Public()); (err == nil) != x.ok ||
			err != nil && !fault.HasReason(err, "bad-signature") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestKeysHaveTheUsagesOfTheirKind(t *testing.T) {
	sign, encrypt, agree := x509.KeyUsageDigitalSignature, x509.KeyUsageKeyEncipherment, x509.KeyUsageKeyAgreement
	for _, x := range []struct {
		key   algorithm.Key
		usage x509.KeyUsage
		ok    bool
	}{
		{algorithm.MLDSA65, sign | x509.KeyUsageCertSign, true}, {algorithm.MLDSA65, sign | encrypt, false},
		{algorithm.MLDSA65, agree, false},
		{algorithm.SLHDSASHA2128f, x509.KeyUsageCRLSign, true}, {algorithm.SLHDSASHA2128f, x509.KeyUsageDataEncipherment, false},
		{algorithm.MLKEM768, encrypt, true}, {algorithm.MLKEM768, sign, false}, {algorithm.MLKEM768, encrypt | agree, false},
		{algorithm.P384, sign | agree, true}, {algorithm.P384, sign | encrypt, false}, {algorithm.MLDSA65, 0, true},
	} {
		if err := certificate.CheckKeyUsage(key(t, x.key).Public(), x.usage); (err == nil) != x.ok {
			t.Errorf("%s for %v: %v", x.key, certificate.KeyUsageNames(x.usage), err)
		}
	}
}

// FuzzRequests: a request that passes was signed by its own key, and crypto/x509 says the same of classical ones.
func FuzzRequests(f *testing.F) {
	for _, k := range []algorithm.Key{algorithm.P384, algorithm.MLDSA44} {
		der, err := certificate.CreateRequest(&x509.CertificateRequest{Subject: pkix.Name{CommonName: "app"},
			DNSNames: []string{"app.example"}}, key(f, k))
		if err != nil {
			f.Fatal(err)
		}
		f.Add(der)
	}
	f.Fuzz(func(t *testing.T, der []byte) {
		r, err := certificate.ParseRequest(der)
		known, classical := x509.ParseCertificateRequest(der)
		switch {
		case err == nil && !bytes.Equal(r.Raw, der):
			t.Error("another request was read")
		case err == nil && classical == nil && r.SignatureAlgorithm != x509.UnknownSignatureAlgorithm && known.CheckSignature() != nil:
			t.Error("crypto/x509 refuses the signature")
		case classical == nil && known.CheckSignature() == nil && fault.HasReason(err, "bad-csr-signature"):
			t.Error("crypto/x509 takes the signature")
		case err == nil && r.PublicKey == nil:
			t.Error("it has no key")
		}
	})
}
