package cli

import (
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// HasTLSWithoutCertificates reports whether all nodes are known to require TLS from their clients, and none a certificate.
// It is false if the caller may not read that.
func HasTLSWithoutCertificates(s *Session, cluster string) bool {
	known, _, err := Get(s, op.GetProtections(cluster))
	if err != nil {
		return false
	}

	states := map[string]string{}
	for _, p := range known.Protections {
		states[p.Name] = p.State
	}
	return states[nodeconfig.ClientTLS] == "on" && states[nodeconfig.ClientCertificates] == "off"
}
