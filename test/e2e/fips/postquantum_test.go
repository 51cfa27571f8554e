//go:build components

package fips

import (
	"crypto"
	"crypto/fips140"
	"crypto/x509"
	"encoding/pem"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

func TestPostQuantumSignaturesAreNeitherMadeNorVerified(t *testing.T) {
	tier.Full(t)
	if !fips140.Enabled() {
		c := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		c.Env = append(os.Environ(), "GODEBUG=fips140=on")
		if out, err := c.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}
	read := func(name string) []byte {
		b, err := os.ReadFile(filepath.Join("../../../shared/pki/certificate/testdata/postquantum", name))
		if err != nil {
			t.Fatal(err)
		}
		block, _ := pem.Decode(b)
		return block.Bytes
	}
	for _, name := range []string{"ML-DSA-65-seed.priv", "SLH-DSA-SHA2-128s.priv", "draft-19-MLDSA65-ECDSA-P384-SHA512.priv"} {
		key, err := certificate.ParseKey(read(name))
		if err != nil {
			t.Fatal(err)
		}
		_, generated := algorithm.Generate(algorithm.Key(algorithm.Name(key.Public())), nil)
		_, signed := key.Sign(nil, []byte("x"), crypto.Hash(0))
		_, requested := certificate.CreateRequest(&x509.CertificateRequest{}, key)
		for what, err := range map[string]error{"made a key": generated, "signed": signed, "made a request": requested} {
			if !fault.HasReason(err, "not-fips") || fault.From(err).Remedy == "" {
				t.Errorf("%s %s: %v", name, what, err)
			}
		}
	}
	c, err := certificate.Parse(read("ML-DSA-65.crt"))
	if err != nil {
		t.Fatal(err)
	}
	key := certificate.KeyOf(c).(*algorithm.PublicKey)
	if err := certificate.CheckSignature(c.Raw, c.SignatureAlgorithm, key); !fault.HasReason(err, "not-fips") {
		t.Error("verified a certificate:", err)
	}
	if key.Verify(c.RawTBSCertificate, c.Signature) {
		t.Error("verified a signature")
	}
}
