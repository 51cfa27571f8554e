package served

import (
	"crypto/sha256"
	"encoding/pem"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/validation"
)

// NewValidator trusts this machine's public roots, and the anchors, given in DER.
func NewValidator(now time.Time, anchors [][]byte) *Validator {
	return (&Validator{anchors: publicRoots(), now: now}).Trusting(anchors)
}

// Trusting returns a validator that has further anchors, given in DER.
func (v *Validator) Trusting(anchors [][]byte) *Validator {
	return &Validator{anchors: slices.Concat(parseAll(anchors), v.anchors), now: v.now, paths: map[[sha256.Size]byte]Verdict{}}
}

// publicRoots reads the operating system's bundle, because x509.SystemCertPool does not list its certificates.
var publicRoots = sync.OnceValue(func() []*validation.Certificate {
	for _, path := range []string{os.Getenv("SSL_CERT_FILE"), "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt",
		"/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"} {
		if data, err := os.ReadFile(path); err == nil {
			var ders [][]byte
			for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
				ders = append(ders, block.Bytes)
			}
			return parseAll(ders)
		}
	}
	return nil
})
