package certificate_test

import (
	"testing"

	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// BenchmarkCreate signs a leaf with one key and with two: the difference is what the second signature costs.
func BenchmarkCreate(b *testing.B) {
	issuer, keys := ca(b, "issuer", nil, certificate.Signing{})
	pub := key(b, algorithm.P384).Public()
	for name, s := range map[string]certificate.Signing{"classical": {Key: keys.Key}, "hybrid": keys} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if _, err := certificate.Create(leafTemplate(), issuer, pub, s); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
