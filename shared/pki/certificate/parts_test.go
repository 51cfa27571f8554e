package certificate

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"os"
	"path/filepath"
	"testing"
)

// FuzzParts checks that joining gives the same bytes for all that takeApart accepts. It may refuse what crypto/x509
// reads, because that parser ignores bytes after the last field that it knows.
func FuzzParts(f *testing.F) {
	files, _ := filepath.Glob("testdata/postquantum/ML-DSA-*.crt")
	for _, name := range files {
		text, err := os.ReadFile(name)
		if err != nil {
			f.Fatal(err)
		}
		block, _ := pem.Decode(text)
		c, err := Parse(block.Bytes)
		if err != nil {
			f.Fatal(err)
		}
		if _, err := takeApart(c.RawTBSCertificate); err != nil {
			f.Fatal(err)
		}
		f.Add(c.RawTBSCertificate)
	}
	f.Fuzz(func(t *testing.T, der []byte) {
		p, err := takeApart(der)
		if err != nil {
			return
		}
		if whole, err := p.join(true); err != nil || !bytes.Equal(whole, der) {
			t.Errorf("joined otherwise: %v", err)
		}
		_ = CheckAlternative(der, &x509.Certificate{})
	})
}

func TestBytesThatGoIgnoresAfterTheLastFieldAreRefused(t *testing.T) {
	public, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), DNSNames: []string{"db1"}}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, key)
	if err != nil {
		t.Fatal(err)
	}
	der[bytes.Index(der, public)+len(public)] = 0xbf // the tag of the extensions, now one that cannot be read
	c, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := takeApart(c.RawTBSCertificate); err == nil {
		t.Error("takeApart accepted bytes that it cannot put together again")
	}
}
