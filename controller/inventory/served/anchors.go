package served

import (
	"context"
	"crypto/sha256"
	"encoding/pem"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/validation"
)

// NewValidator trusts the tenant's roots, the self-signed certificates that it has imported, and the controller's public roots.
func NewValidator(ctx context.Context, store state.Viewer, tenant string, now time.Time) (*Validator, error) {
	ders, err := state.Select(ctx, store, state.Bytes, `SELECT i.certificate FROM authorities a JOIN issuers i ON i.authority = a.name
		WHERE a.tenant = ?1 AND a.state <> 'retired' AND i.kind = 'root'
		UNION SELECT coalesce((SELECT der FROM found_bodies WHERE sha256 = f.sha256), (SELECT der FROM certificates WHERE sha256 = f.sha256))
		FROM found_certificates f
		WHERE f.node > 'tenants/' || ?1 || '/imports/' AND f.node < 'tenants/' || ?1 || '/imports0'
		AND f.subject = f.issuer_subject`, tenant)
	return (&Validator{anchors: publicRoots(), now: now}).Trusting(ders), err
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
