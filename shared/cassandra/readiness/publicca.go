package readiness

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"slices"
	"strings"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// fromPublicCA recognizes a TLS policy of the CA/Browser Forum, or embedded proof of Certificate Transparency (RFC 6962, 3.3).
// The host's roots cannot tell, because companies add their own.
func fromPublicCA(c *x509.Certificate) bool {
	return slices.ContainsFunc(c.Policies, func(p x509.OID) bool {
		return p.String() == "2.23.140.1.1" || strings.HasPrefix(p.String(), "2.23.140.1.2.")
	}) || slices.ContainsFunc(c.Extensions, func(e pkix.Extension) bool { return e.Id.String() == "1.3.6.1.4.1.11129.2.4.2" })
}

// publicCA reports a public CA's certificate that the node also presents when it dials its peers.
func (j *judge) publicCA(s *agentv1.StoreFacts, leaf *Found) {
	i := j.node.Instance
	running := i.GetObservation().GetSettings()
	mutual := i.GetInternode().GetEnabled() && i.GetInternode().GetClientAuth() == "true" ||
		running.GetInternodeClientAuth() && running.GetInternodeEncryption() != "none"
	separate := slices.ContainsFunc(i.GetFindings(), func(f *agentv1.Finding) bool { return f.Code == "outbound-keystore" })
	if s.Store == "client" || !mutual || separate || !fromPublicCA(leaf.X) {
		return
	}
	j.add(Concern{Severity: Warning, Code: "public-ca-client", Store: s.Store,
		Message: "the node uses a public CA's certificate as a client certificate; public CAs no longer issue clientAuth, " +
			"so peers will refuse its successor",
		Evidence: "issued by " + leaf.X.Issuer.String(), Remedy: "move the cluster to a private CA before it expires: `csm cluster adopt`"})
}
