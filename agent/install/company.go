package install

import (
	"crypto/tls"
	"crypto/x509"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
)

// ClientCertificate returns what the agent presents to a port of the store's kind. That is the store's certificate, unless
// another CA has signed it.
func ClientCertificate(s *cassandra.Store, now time.Time) (*tls.Certificate, error) {
	t := &transaction{site: Site{Store: s}}
	if p, err := t.open(); err == nil && p.key != nil {
		return p.clientCertificate(s, now), nil
	}
	return Certificate(s)
}

func (p pair) clientCertificate(s *cassandra.Store, now time.Time) *tls.Certificate {
	if p.key != nil && s.Company.Signed(p.key.Chain) {
		if c := s.Company.Client(p.anchors, now); c != nil {
			return c
		}
	}
	return p.certificate()
}

func (p pair) servedRoots(s *cassandra.Store) []*x509.Certificate {
	return slices.Concat(p.anchors, s.Company.Roots())
}
