package authority

import (
	"crypto/x509"
	"encoding/asn1"
	"time"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// minInstalled is the minimum remaining validity of a chain that is installed.
const minInstalled = 30 * 24 * time.Hour

// withoutInnerRoots drops a root that is followed by its cross-certificate or by its renewed certificate. The path is complete
// without it, and OpenSSL stops at the first self-signed certificate of a chain.
func withoutInnerRoots(chain []*x509.Certificate) (out []*x509.Certificate) {
	for i, c := range chain {
		if i == 0 || i == len(chain)-1 || !certificate.SelfSigned(c) {
			out = append(out, c)
		}
	}
	return out
}

// CheckInstalled returns an error unless a chain, issuing CA first and root last, is fit to sign for CSM at the given
// time. It is pure.
func CheckInstalled(chain []*x509.Certificate, now time.Time) error {
	const wholeChain = "add what is missing, up to the root: `csm ca install` takes --chain once for each file, PEM or DER"
	if len(chain) == 1 {
		return errBadChain("bad-chain", "%s is alone: the certificate of %s, which signed it, is missing",
			certificate.Subject(chain[0]), chain[0].Issuer).Do(wholeChain).In("chain")
	}
	if len(chain) == 0 || len(chain) > certificate.MaxChain {
		return errBadChain("bad-chain", "a chain of %d certificates is not taken", len(chain)).
			Do("give the issuing CA's certificate, what is above it, and the root")
	}
	issuing, root := chain[0], chain[len(chain)-1]
	if !certificate.SelfSigned(root) {
		return errBadChain("no-root", "%s is signed by %s, whose certificate is missing", certificate.Subject(root), root.Issuer).
			Do(wholeChain).In("chain")
	}
	for i, c := range chain {
		if err := checkCA(c, c == root, now); err != nil {
			return err
		}
		if i == 0 {
			continue
		}
		if !certificate.SignedBy(chain[i-1], c) {
			return errBadChain("bad-chain", "%s is not signed by %s", certificate.Subject(chain[i-1]), certificate.Subject(c)).
				Do("put the certificates in order: issuing CA first, root last")
		}
		if err := verifySecondSignature(chain[i-1].RawTBSCertificate, c); err != nil {
			return err
		}
		if c.MaxPathLen >= 0 && (c.MaxPathLen > 0 || c.MaxPathLenZero) && c.MaxPathLen < i {
			return errBadChain("path-length", "%s allows %d CAs below it, the chain has %d", certificate.Subject(c), c.MaxPathLen, i).
				Do("use a CA with a longer path length")
		}
	}
	if signs := x509.KeyUsageCertSign | x509.KeyUsageCRLSign; issuing.KeyUsage&signs != signs {
		return errBadChain("not-a-ca", "%s may not sign certificates and revocation lists", certificate.Subject(issuing)).
			Do("ask for keyUsage keyCertSign, cRLSign")
	}
	if len(issuing.SubjectKeyId) == 0 {
		return errBadChain("no-key-id", "%s has no subject key identifier, and no revocation list can be made without one",
			certificate.Subject(issuing)).
			Do("have the request signed again with subjectKeyIdentifier=hash (RFC 5280, 4.2.1.2)")
	}
	return verifyForTLS(chain, now)
}

func errBadChain(reason, format string, args ...any) *fault.Error {
	return fault.New(fault.Invalid, reason, format, args...)
}

// checkCA runs the checks that concern a single certificate of a chain.
func checkCA(c *x509.Certificate, root bool, now time.Time) error {
	name := certificate.Subject(c)
	if err := algorithm.CheckCA(c.PublicKey); err != nil {
		return fault.New(fault.Refused, "weak-key", "the key of %s is %s, which is too weak", name, algorithm.Name(c.PublicKey)).
			Do("have the request signed under a CA whose whole chain has keys of P-384, P-521 or RSA with 4096 bits; " +
				"or let this CA cross-sign CSM's root, as docs/guides/company-ca.md describes")
	}
	return checkCAFields(c, root, now, minInstalled)
}

// checkCAFields is checkCA without the strength of the key. c must be valid for at least minLeft.
func checkCAFields(c *x509.Certificate, root bool, now time.Time, minLeft time.Duration) error {
	name := certificate.Subject(c)

	// An X.509 version 1 root has no extensions. Java and OpenSSL accept it as an anchor.
	// A certificate without keyUsage allows every usage.
	oldRoot := root && c.Version < 3
	if !oldRoot && (!c.IsCA || !c.BasicConstraintsValid) || c.KeyUsage != 0 && c.KeyUsage&x509.KeyUsageCertSign == 0 {
		return errBadChain("not-a-ca", "%s is not a CA certificate", name).
			Do("ask for basicConstraints CA:TRUE and keyUsage keyCertSign, cRLSign")
	}
	if now.Before(c.NotBefore) {
		return errBadChain("expired-chain", "%s is not yet valid: it begins at %s, in %s", name, c.NotBefore.UTC().Format(time.RFC3339),
			duration.Short(c.NotBefore.Sub(now))).
			Do("run the command again then; if that time is wrong, check the clock of the CA that signed it")
	}
	if c.NotAfter.Sub(now) < minLeft {
		return errBadChain("expired-chain", "%s is valid from %s to %s", name, c.NotBefore.Format(time.DateOnly),
			c.NotAfter.Format(time.DateOnly)).
			Do("install a chain that is valid now and for another 30 days")
	}
	if a := c.SignatureAlgorithm; !root && (a == x509.SHA1WithRSA || a == x509.ECDSAWithSHA1) {
		return errBadChain("weak-signature", "%s is signed with SHA-1 (%s)", name, a).
			Do("have it signed again with SHA-256 or better; only a root may keep such a signature")
	}
	if hasUnsupportedConstraints(c) {
		return errBadChain("directory-constraints",
			"the name constraints of %s restrict directory names or other names than DNS names, addresses, URIs and e-mail addresses; this is not supported", name).
			Do("have the request signed under a CA that restricts DNS names, addresses and URIs only")
	}
	return nil
}

var oidNameConstraints = asn1.ObjectIdentifier{2, 5, 29, 30}

// hasUnsupportedConstraints reports whether c has name constraints that CSM and crypto/x509 cannot apply. OpenSSL
// applies them, critical or not.
func hasUnsupportedConstraints(c *x509.Certificate) bool {
	for _, e := range c.Extensions {
		if !e.Id.Equal(oidNameConstraints) {
			continue
		}
		rest := cryptobyte.String(e.Value)
		var both, subtrees, subtree cryptobyte.String
		if !rest.ReadASN1(&both, cbasn1.SEQUENCE) {
			return true
		}
		for !both.Empty() {
			var tag cbasn1.Tag
			if !both.ReadAnyASN1(&subtrees, &tag) {
				return true
			}
			for !subtrees.Empty() {
				var base cryptobyte.String
				if !subtrees.ReadASN1(&subtree, cbasn1.SEQUENCE) || !subtree.ReadAnyASN1(&base, &tag) {
					return true
				}
				switch tag {
				case cbasn1.Tag(1).ContextSpecific(), cbasn1.Tag(2).ContextSpecific(), cbasn1.Tag(6).ContextSpecific(),
					cbasn1.Tag(7).ContextSpecific():
				default:
					return true
				}
			}
		}
	}
	return false
}

// verifyForTLS checks the chain as a TLS peer would, for a server or a client. Package issuance checks each leaf.
func verifyForTLS(chain []*x509.Certificate, now time.Time) error {
	roots, above := x509.NewCertPool(), x509.NewCertPool()
	roots.AddCert(chain[len(chain)-1])
	for _, c := range chain[1 : len(chain)-1] {
		above.AddCert(c)
	}
	_, err := chain[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: above, CurrentTime: now,
		KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}})
	if err != nil {
		return fault.Wrap(err, fault.Invalid, "bad-chain", "the chain does not verify").
			Do("ask for a CA certificate without extendedKeyUsage and name constraints that shut out your nodes")
	}
	return nil
}
