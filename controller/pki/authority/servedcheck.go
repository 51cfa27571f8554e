package authority

import (
	"cmp"
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The room, in bytes, that a chain must leave for a node's certificate. An ML-DSA-65 signature has 3,309.
const classicalLeafRoom, hybridLeafRoom = 2000, 4600

// WeakKeys names the keys of the chain that are below CSM's minimum, or returns "".
func (x CrossCertificate) WeakKeys() string {
	var weak []string
	for _, c := range x.Chain {
		if algorithm.CheckCA(c.PublicKey) != nil {
			weak = append(weak, fmt.Sprintf("%s of %s", algorithm.Name(c.PublicKey), certificate.Subject(c)))
		}
	}
	return strings.Join(weak, "; ")
}

// checkServed returns an error unless clients of the other CA would accept the authority's nodes with x.
func (s *Authorities) checkServed(ctx context.Context, a *Authority, x CrossCertificate, o ServeOptions) error {
	now := s.clock.Now()
	if err := a.checkCross(x.Chain, now, checkOrdinaryCA); err != nil {
		return err
	}
	if root := newestRoot(a); root == nil || !certificate.SameKey(root.Certificate.PublicKey, x.Chain[0].PublicKey) {
		return errBadChain("not-the-root", "nodes can send only a cross-certificate of the root, and this is for %s",
			certificate.Subject(x.Chain[0])).Do("have the request of `csm ca csr %s --cross` signed", resource.Last(a.Name))
	}

	for _, i := range a.Issuers {
		if i.Kind != Issuing || i.State != Active || now.After(i.Certificate.NotAfter) {
			continue
		}

		own, err := s.Chain(ctx, &i)
		if err != nil {
			return err
		}
		if err := checkNodeChain(slices.Concat(own, x.Sent()), x.Root(), now); err != nil {
			return err
		}
	}

	switch weak := x.WeakKeys(); {
	case weak != "" && !o.AllowWeak:
		return fault.New(fault.Refused, "weak-key", "the chain has keys below CSM's minimum: %s", weak).
			Do("to accept that for the clients of this CA, add --allow-weak and --reason; CSM keeps reporting it")
	case weak != "" && o.Reason == "":
		return fault.NoReason()
	}
	return nil
}

// checkOrdinaryCA is checkCA with the minimum of the CA/Browser Forum's Baseline Requirements, 6.1.5.
func checkOrdinaryCA(c *x509.Certificate, root bool, now time.Time) error {
	return cmp.Or(checkOrdinaryKey(c), checkCAFields(c, root, now, minInstalled))
}

func checkOrdinaryKey(c *x509.Certificate) error {
	if !IsOrdinaryKey(c) {
		return fault.New(fault.Refused, "weak-key", "the key of %s is %s, which nodes cannot send", certificate.Subject(c),
			algorithm.Name(c.PublicKey)).Do("use a CA with ECDSA from P-256, or RSA from 2048 bits")
	}
	return nil
}

// checkNodeChain checks the CAs that a node would send after its leaf, the issuing CA first.
func checkNodeChain(sent []*x509.Certificate, root *x509.Certificate, now time.Time) error {
	if err := certificate.VerifyChain(sent[0], sent[1:], []*x509.Certificate{root}, now, x509.ExtKeyUsageServerAuth); err != nil {
		return fault.From(err).Do("have it signed without extendedKeyUsage, or with serverAuth")
	}
	for below, c := range append(slices.Clone(sent), root) {
		if (c.MaxPathLen > 0 || c.MaxPathLenZero) && c.MaxPathLen < below {
			return errBadChain("path-length", "%s allows %d CAs below it, the chain has %d", certificate.Subject(c), c.MaxPathLen, below).
				Do("use a CA with a longer path length")
		}
	}

	size := classicalLeafRoom
	if certificate.Hybrid(sent[0].Extensions) {
		size = hybridLeafRoom
	}
	if size += len(slices.Concat(certificate.Raw(sent)...)); size > keystore.MaxSentChain || len(sent)+1 >= certificate.MaxChain {
		return errBadChain("chain-too-large", "a node would send %d certificates of about %d bytes; the limits are %d and %d",
			len(sent)+1, size, certificate.MaxChain-1, keystore.MaxSentChain).
			Do("have a CA nearer to the root sign, without copying the extensions of CSM's root; or use a CA with --signatures classical")
	}
	return nil
}
