package install

import (
	"crypto/tls"
	"crypto/x509"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/probe"
	"github.com/cassandra-security-manager/csm/internal/servedchain"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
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

// otherCA returns nil unless another CA may sign for the store.
func (p pair) otherCA(s *cassandra.Store) *agentv1.OtherCA {
	if s.Company == "" {
		return nil
	}

	facts := &agentv1.OtherCA{}
	if p.key == nil {
		return facts
	}
	if root := s.Company.RootOf(p.key.Chain); root != nil {
		sum := fingerprint(root)
		facts.RootSha256 = sum[:]
	}
	return facts
}

func (p pair) servedRoots(s *cassandra.Store) []*x509.Certificate {
	return slices.Concat(p.anchors, s.Company.Roots())
}

// isServedIn reports whether a probe saw the pair's leaf in a chain that lasts as long as the pair's. A renewed intermediate
// changes no leaf.
func (p pair) isServedIn(r probe.Result, s *cassandra.Store) bool {
	if r.Served != p.leaf() {
		return false
	}
	if p.key == nil || len(r.Chain) == 0 {
		return true
	}

	roots := p.servedRoots(s)
	return !servedchain.End(r.Chain, roots).Before(servedchain.End(p.key.Chain, roots))
}
