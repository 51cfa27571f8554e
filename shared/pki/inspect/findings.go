package inspect

import (
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/shared/pki/scan"
)

func (i *Item) checkKey() {
	if w := scan.KeyWeakness(i.public); w != nil {
		i.Findings = append(i.Findings, *w)
	}
}

// checkCertificate adds the findings of package scan, and those about the certificate's form and its use in Cassandra.
func (i *Item) checkCertificate(c *x509.Certificate, now time.Time) {
	i.Findings = append(i.Findings, scan.Weaknesses(c, now, 0)...)
	if _, err := certificate.Parse(c.Raw); err != nil {
		i.find("not-rfc5280", warning, "Go programs refuse it, and Java reads it: "+fault.From(err).Message)
	}
	if err := certificate.CheckKeyUsage(i.public, c.KeyUsage); err != nil {
		i.find("bad-key-usage", warning, fault.From(err).Message)
	}
	if c.Version < 3 {
		i.find("old-version", warning, "it has no extensions: Java takes it for no CA, and clients find no host names in it")
	}
	for _, e := range c.Extensions {
		if e.Critical && (e.Id.Equal(oidAlternativeAlgorithm) || strings.HasPrefix(known[e.Id.String()].name, "subjectAltPublicKey")) {
			i.find("critical-alternative", failure,
				"its post-quantum extensions are critical: Java, OpenSSL and Go refuse it, because they do not know them")
			break
		}
	}
	switch {
	case !c.IsCA:
		i.checkLeaf(c)
	case c.KeyUsage != 0 && c.KeyUsage&x509.KeyUsageCertSign == 0:
		i.find("bad-key-usage", failure, "it is a CA without the key usage keyCertSign: what it signs verifies nowhere")
	}
}

func (i *Item) checkLeaf(c *x509.Certificate) {
	if slices.ContainsFunc(c.DNSNames, func(n string) bool { return strings.HasPrefix(n, "*") }) {
		i.find("wildcard", info, "a name with * lets each host that has the key pass for all of them")
	}
	anything := slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageAny) || len(c.ExtKeyUsage)+len(c.UnknownExtKeyUsage) == 0
	server, client := slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageServerAuth), slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageClientAuth)
	switch {
	case anything || server && client:
	case server:
		i.find("no-client-auth", warning, "it lacks the usage clientAuth: a Cassandra node needs it to connect to other nodes")
	case client:
		i.find("no-server-auth", info, "it is for clients only: a Cassandra node needs the usage serverAuth too")
	default:
		i.find("no-tls-usage", warning, "its extended key usages do not allow TLS")
	}
	if k, ok := i.public.(*algorithm.PublicKey); c.KeyUsage != 0 && c.KeyUsage&x509.KeyUsageDigitalSignature == 0 &&
		(!ok || k.Algorithm().Signs()) {
		i.find("no-digital-signature", warning, "it lacks the key usage digitalSignature, without which TLS 1.3 refuses it")
	}
}

// checkChain adds up what a node sends: a leaf with the CAs above it, without the root.
func (i *Item) checkChain() {
	size, n := 0, 0
	for at := i; at != nil && at != at.above && n < certificate.MaxChain; at = at.above {
		size += at.Size
		n++
	}
	if size > keystore.MaxSentChain {
		i.find("large-chain", warning,
			fmt.Sprintf("with the CAs above it in this file it has %d bytes: links between Cassandra nodes fail above 15.6 KB, and %d are safe",
				size, keystore.MaxSentChain))
	}
}
