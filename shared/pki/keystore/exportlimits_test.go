package keystore_test

import (
	"crypto/x509"
	"encoding/pem"
	"os"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

func TestAFormatSaysWhatItCannotHold(t *testing.T) {
	p, key := newPKI(t), newKey(t)
	chain := []*x509.Certificate{p.leaf(t, key.Public(), nil), p.issuer}
	for what, c := range map[string]struct {
		f      keystore.FileFormat
		c      keystore.Contents
		reason string
	}{
		"a keystore without a key": {"pkcs12", keystore.Contents{Certificates: chain, Password: password}, "no-key"},
		"a key in PKCS#7":          {"pkcs7", keystore.Contents{Certificates: chain, Key: key}, "key-not-taken"},
		"another key":              {"jks", keystore.Contents{Certificates: chain, Key: newKey(t), Password: password}, "key-mismatch"},
		"no password":              {"pkcs12", keystore.Contents{Certificates: chain, Key: key}, "short-password"},
		"no password, legacy":      {"pkcs12-legacy", keystore.Contents{Certificates: chain, Key: key}, "short-password"},
		"an alias with a line end": {"jks", keystore.Contents{Certificates: chain, Key: key, Password: password, Alias: "a\nb"},
			"bad-alias"},
		"no certificate":    {"pem", keystore.Contents{}, "no-certificate"},
		"an unknown format": {"bks", keystore.Contents{Certificates: chain}, "unknown-format"},
	} {
		if _, err := c.c.Encode(c.f); !fault.HasReason(err, c.reason) {
			t.Errorf("%s: %v", what, err)
		}
	}
}

func TestAPostQuantumKeyLeavesAsPEMOnly(t *testing.T) {
	read := func(file string) []byte {
		b, err := os.ReadFile("../certificate/testdata/postquantum/" + file)
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	keys, err := keystore.ReadKeys(read("ML-DSA-65-seed.priv"), nil)
	if err != nil {
		t.Fatal(err)
	}
	certs, err := certificate.ReadCertificates(read("ML-DSA-65.crt"))
	if err != nil {
		t.Fatal(err)
	}
	c := keystore.Contents{Certificates: certs, Key: keys[0], Password: password}
	for form, size := range map[certificate.KeyForm]int{"": 54, certificate.SeedForm: 54, certificate.ExpandedForm: 4060,
		certificate.BothForms: 4098} {
		c.KeyForm = form
		text, err := c.Encode("pem")
		if b, _ := pem.Decode(text); err != nil || b == nil || b.Type != "PRIVATE KEY" || len(b.Bytes) != size {
			t.Errorf("%s: %v %d", form, err, len(b.Bytes))
		}
	}
	if _, err := c.Encode("pkcs12"); !fault.HasReason(err, "key-not-taken") {
		t.Error(err)
	}
}
