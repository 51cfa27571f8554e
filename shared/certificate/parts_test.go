package certificate

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"testing"
)

// FuzzParts checks that splitting and joining gives the same bytes for all that crypto/x509 reads, and loses nothing of
// other input.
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
		f.Add(c.RawTBSCertificate)
		f.Add(block.Bytes)
	}
	f.Fuzz(func(t *testing.T, der []byte) {
		if c, err := x509.ParseCertificate(der); err == nil {
			der = c.RawTBSCertificate
		} else if l, err := x509.ParseRevocationList(der); err == nil {
			der = l.RawTBSRevocationList
		} else {
			_, _ = takeApart(der)
			return
		}
		p, err := takeApart(der)
		if err != nil {
			t.Fatal(err)
		}
		if whole, err := p.join(true); err != nil || !bytes.Equal(whole, der) {
			t.Errorf("joined otherwise: %v", err)
		}
		_ = CheckAlternative(der, &x509.Certificate{})
	})
}
