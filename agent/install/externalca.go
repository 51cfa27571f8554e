package install

import (
	"crypto/tls"
	"crypto/x509"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/probe"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/servedchain"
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
	if p.key != nil && s.ExternalCA.Signed(p.key.Chain) {
		if c := s.ExternalCA.Client(p.anchors, now); c != nil {
			return c
		}
	}
	return p.certificate()
}

// otherCA returns nil unless another CA may sign for the store.
func (p pair) otherCA(s *cassandra.Store) *agentv1.OtherCA {
	if s.ExternalCA == "" {
		return nil
	}

	facts := &agentv1.OtherCA{}
	if p.key == nil {
		return facts
	}
	if root := s.ExternalCA.RootOf(p.key.Chain); root != nil {
		sum := fingerprint(root)
		facts.RootSha256 = sum[:]
	}
	return facts
}

// servedRoots returns the anchors against which a probe verifies the pair's chain.
//
// The truststore of a CQL port is for the certificates of clients, and need not hold the issuer of the node's own. Such a leaf is its
// own anchor: a probe still checks its dates, and that the node has its key. A pair of CSM always holds its issuer.
func (p pair) servedRoots(s *cassandra.Store) []*x509.Certificate {
	roots := slices.Concat(p.anchors, s.ExternalCA.Roots())
	if s.Name != cassandra.StoreClient || p.leafOrNil() == nil {
		return roots
	}
	if p.root() != "" || s.ExternalCA.Signed(p.key.Chain) {
		return roots
	}
	return append(roots, p.key.Leaf())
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
