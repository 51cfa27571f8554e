package issuance_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// BenchmarkIssue signs and records without raft: CSR check, lint, signature, verification, SQLite.
func BenchmarkIssue(b *testing.B) {
	w := newWorld(b, algorithm.P384, issuance.Options{HourlyCap: -1})
	r := w.nodeRequest(b, "x")
	for i := 0; b.Loop(); i++ {
		r.RequestID = fmt.Sprint(i)
		if _, err := w.issuance.Issue(context.Background(), r); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkBare is what no issuer can go below: check a request, sign, verify once.
func BenchmarkBare(b *testing.B) {
	for _, alg := range []algorithm.Key{algorithm.P384, algorithm.P256} {
		b.Run(string(alg), func(b *testing.B) {
			algorithm.AllowBenchmark()
			k := key(b, alg)
			der := csr(b, k, certificate.Names{DNS: []string{"n1.example"}})
			b.ResetTimer()
			for range b.N {
				if _, err := certificate.ParseRequest(der); err != nil {
					b.Fatal(err)
				}
				if _, err := certificate.NewRequest(k, certificate.Names{}); err != nil { // one signature, verified by x509
					b.Fatal(err)
				}
			}
		})
	}
}
