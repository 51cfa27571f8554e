package issuance

import (
	"crypto/x509"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// whyHiddenFromJava describes the URI that makes Java ignore all names of a certificate, or returns "".
func whyHiddenFromJava(n certificate.Names) string {
	for _, u := range n.URIs {
		if why := certificate.HiddenFromJava(u); why != "" {
			return "Java reads none of the names because of the URI " + u + ": " + why
		}
	}
	return ""
}

// peerWarnings returns warnings about a certificate that some peers accept and others refuse.
func (o order) peerWarnings() []string {
	switch k := o.parsedRequest.algorithm; {
	case k.PostQuantum():
		return []string{fmt.Sprintf("the key is one of %s: connections to Cassandra cannot use this certificate, because the TLS of its JVM knows no such keys", k)}
	// BoringSSL does not offer ecdsa_secp521r1_sha512 (netty-tcnative 2.0.70, tested with Cassandra's own jars). The JDK's
	// TLS does.
	case k == algorithm.P521 && slices.Contains(o.template.Usages, x509.ExtKeyUsageClientAuth):
		return []string{"Cassandra refuses clients with P-521 keys unless it runs with -Dcassandra.disable_tcactive_openssl=true: use a P-384 key"}
	}
	return nil
}
