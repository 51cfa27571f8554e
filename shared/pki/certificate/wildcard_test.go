package certificate_test

import (
	"crypto/x509"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func TestWildcardsPassOnlyOnRequestAndWithinConstraints(t *testing.T) {
	for name, want := range map[string]bool{"*.a.example": true, "*.example": false, "*": false, "x*.a.example": false, "*.*.a.example": false} {
		_, plain := certificate.Names{DNS: []string{name}}.Normalise()
		_, asked := certificate.Names{DNS: []string{name}, Wildcards: true}.Normalise()
		if plain == nil || (asked == nil) != want {
			t.Errorf("%s: %v without Wildcards, %v with", name, plain, asked)
		}
	}
	limits := certificate.LimitsOf(&x509.Certificate{ExcludedDNSDomains: []string{"db.a.example"}})
	for name, want := range map[string]bool{"*.a.example": false, "*.db.a.example": false, "*.b.a.example": true} {
		if err := limits.Check(certificate.Names{DNS: []string{name}}, ""); (err == nil) != want {
			t.Errorf("%s: %v", name, err)
		}
	}
}
