package cassandra

import (
	"crypto/x509"
	"slices"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// VerifiedSources returns the source addresses of links that peers compare with the certificate of a store today. A source
// that the current leaf lacks is left out: the link works, so it reaches its peer from another address (NAT).
func (i *Instance) VerifiedSources(s *Store, leaf *x509.Certificate) (n certificate.Names) {
	if s.Name == StoreClient || !i.Internode.EndpointVerification || leaf == nil {
		return n
	}
	for _, ip := range certificate.OfCertificate(leaf).IPs {
		if slices.Contains(i.LinkSources, ip) {
			n.IPs = append(n.IPs, ip)
		}
	}
	return n
}
