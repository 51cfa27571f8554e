package rotation

import (
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// factories lists the ssl_context_factory classes that come with Cassandra, as agents report them. With any provider
// they use the JDK's key and trust managers, which accept NIST curves and RSA (org.apache.cassandra.security.SSLFactory
// and PEMReader).
var factories = map[string]bool{"": true, "DefaultSslContextFactory": true, "PEMBasedSslContextFactory": true}

// keyTypeReasons returns a reason for each node that may not support certificates signed with this kind of key. Other nodes
// prove their support by handshake before any such leaf is served.
func keyTypeReasons(k algorithm.Key, nodes []storeupdate.NodeStatus) (out []Reason) {
	if _, err := algorithm.Parse(string(k)); err != nil {
		return []Reason{{Code: "algorithm",
			Cause: cause.Cause{Code: cause.UnknownKeyType, Name: fmt.Sprintf("%.40q", k), Others: fmt.Sprint(algorithm.All())}}}
	}
	for _, n := range nodes {
		for _, s := range []struct {
			name string
			tls  *agentv1.TLSSection
		}{{"internode", n.Internode}, {"client", n.CQL}} {
			if f := s.tls.GetFactory(); s.tls.GetEnabled() && !factories[f] {
				out = append(out, Reason{Code: "algorithm", Node: shortName(n.Node),
					Cause: cause.Cause{Code: cause.OwnTLSFactory, Node: n.Node, Port: s.name, Name: string(k), Detail: fmt.Sprintf("%.100s", f)}})
			}
		}
	}
	return out
}

// keyTypeNote returns the note for a rotation that changes the CA's key type.
func keyTypeNote(from, to algorithm.Key) string {
	return fmt.Sprintf("certificates are signed with %s instead of %s; nodes make keys of %s as before. Each port is proved by a handshake with a certificate of the new CA before any leaf of it is served; clients are not: the canary shows",
		to, from, algorithm.Default)
}
