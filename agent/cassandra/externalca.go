package cassandra

import (
	"crypto/x509"

	"github.com/cassandra-security-manager/csm/agent/externalca"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/shared/pki/servedchain"
)

// UseExternalCA sets Store.ExternalCA of the store that serves only CQL. No other store may hold a certificate of another CA.
func (i *Instance) UseExternalCA(f externalca.File) {
	for _, s := range i.Stores {
		onlyCQL := len(s.Ports) == 1 && s.Ports[0].Kind == agentv1.PortKind_PORT_KIND_CQL
		if onlyCQL && s.ExternalCA != f {
			s.ExternalCA = f
		}
	}
}

// ExpectExternalCA prepares the check of a keystore with a leaf of another CA. Its root is in no truststore, and
// it only has to be good for a server.
func (s *Store) ExpectExternalCA(ks keystore.KeyStore, e keystore.Expect) (*keystore.KeyStore, keystore.Expect) {
	e.Roots, e.Floor = s.ExternalCA.Roots(), false
	if e.EKUs == nil {
		e.EKUs = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	}

	ks.Chain, e.Roots = servedchain.ApplyConstraints(ks.Chain, e.Roots, e.Now)
	return &ks, e
}
