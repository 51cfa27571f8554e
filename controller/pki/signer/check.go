package signer

import (
	"crypto/x509"
	"encoding/asn1"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/shared/pki/servedchain"
)

// MinLifetime is the least time that an answer must have left. It also ends the renewals under a CA that is about to expire.
const MinLifetime = 12 * time.Hour

// maxEarly is how far a CA's clock may be ahead.
const maxEarly = 10 * time.Minute

// maxSerial is in bytes (RFC 5280, 4.1.2.2).
const maxSerial = 20

// Problem is a defect of an answer or a setting, and what to change at the CA.
type Problem struct{ Message, Remedy string }

// Terms are what an answer must meet.
type Terms struct {
	CSR  *x509.CertificateRequest
	Root *x509.Certificate
	// Known holds intermediates from earlier answers, which complete a chain.
	Known      []*x509.Certificate
	AllowWeak  bool
	AddedNames AddedNames
	Now        time.Time
}

// Verdict is the result of Check.
type Verdict struct {
	// Leaf is the certificate for the request's key, or nil. Path leads from it to the root, and is nil if there is no such path.
	Leaf *x509.Certificate
	Path []*x509.Certificate
	// Cross lets clients of another root accept the pinned one. It does not count in End.
	Cross []*x509.Certificate
	// Weak names the keys and signatures of Path that are below CSM's minimum.
	Weak     string
	Problems []Problem
}

// End returns when the first certificate of the path expires.
func (v Verdict) End() time.Time {
	return servedchain.End(v.Path, v.Path[len(v.Path)-1:])
}

// Served returns what the node sends, leaf first.
func (v Verdict) Served() []*x509.Certificate { return slices.Concat(v.Path[:len(v.Path)-1], v.Cross) }

func (v *Verdict) refuse(remedy, format string, args ...any) {
	v.Problems = append(v.Problems, Problem{fmt.Sprintf(format, args...), remedy})
}

// Check finds every reason not to give an answer to a node. It is pure.
func Check(certs []*x509.Certificate, t Terms) Verdict {
	v := Verdict{Leaf: LeafOf(certs, t.CSR)}
	if v.Leaf == nil {
		v.refuse("have the CA sign the request, and not create a key of its own", "no certificate of the answer is for the key of the request")
		return v
	}

	v.checkNames(certificate.OfRequest(t.CSR), t.AddedNames)
	v.checkUsages()
	if v.checkDates(t.Now) {
		v.findPath(slices.Concat(certs, t.Known), t)
	}
	if v.Path != nil {
		v.Cross = crossCertificates(certs, t)
		v.checkPath(t)
	}
	return v
}

var oidSubjectAltName = asn1.ObjectIdentifier{2, 5, 29, 17}

func (v *Verdict) checkNames(asked certificate.Names, allowed AddedNames) {
	got := certificate.OfCertificate(v.Leaf)
	if missing := got.Missing(asked); !missing.Empty() {
		remedy := "have the CA copy the subject alternative names of the request (openssl x509: -copy_extensions copy; openssl ca: copy_extensions = copy)"
		if len(missing.DNS) == 0 {
			remedy += "; if it signs no addresses, set the signer with --dns-only"
		}
		v.refuse(remedy, "the certificate lacks the names %.300s", missing)
	}
	if extra := allowed.forRequest(asked).Missing(asked.Missing(got)); !extra.Empty() {
		v.refuse(addedNamesRemedy(allowing(extra, asked)), "the certificate has names that were not requested: %.300s", extra)
	}

	hasCriticalNames := false
	for _, e := range v.Leaf.Extensions {
		hasCriticalNames = hasCriticalNames || e.Critical && e.Id.Equal(oidSubjectAltName)
	}
	if len(v.Leaf.Subject.Names) == 0 && !hasCriticalNames {
		v.refuse("have the CA keep the common name of the request", "Java refuses an empty subject unless the names are critical")
	}
}

func (v *Verdict) checkUsages() {
	leaf := v.Leaf
	if leaf.IsCA {
		v.refuse("sign with the CA's profile for servers", "the certificate is that of a CA")
	}
	if !slices.Contains(leaf.ExtKeyUsage, x509.ExtKeyUsageServerAuth) && len(leaf.ExtKeyUsage)+len(leaf.UnknownExtKeyUsage) > 0 {
		v.refuse("sign with the extended key usage serverAuth", "the certificate is not for servers")
	}
	if leaf.KeyUsage != 0 && leaf.KeyUsage&x509.KeyUsageDigitalSignature == 0 {
		v.refuse("sign with the key usage digitalSignature", "the certificate may not sign handshakes")
	}
	if len(leaf.SerialNumber.Bytes()) > maxSerial {
		v.refuse("have the CA use shorter serial numbers", "the serial number has more than %d bytes", maxSerial)
	}
}

func (v *Verdict) checkDates(now time.Time) bool {
	switch leaf := v.Leaf; {
	case leaf.NotBefore.After(now.Add(maxEarly)):
		v.refuse("check the clock of the CA", "the certificate is valid only from %s", leaf.NotBefore.UTC().Format(time.RFC3339))
	case leaf.NotAfter.Sub(now) < MinLifetime:
		v.refuse("have the CA sign for at least a day", "the certificate is valid only until %s", leaf.NotAfter.UTC().Format(time.RFC3339))
	default:
		return true
	}
	return false
}

func (v *Verdict) checkPath(t Terms) {
	sent := v.Served()
	if size := len(slices.Concat(certificate.Raw(sent)...)); size > keystore.MaxSentChain || len(sent) >= certificate.MaxChain {
		v.refuse("have a CA nearer to the root sign", "the chain has %d certificates of %d bytes; the limits are %d and %d",
			len(sent), size, certificate.MaxChain-1, keystore.MaxSentChain)
	}
	if end := v.End(); end.Sub(t.Now) < MinLifetime {
		v.refuse("renew the CA", "a CA of the chain is valid only until %s", end.UTC().Format(time.RFC3339))
	}

	for _, c := range v.Path[1:] {
		if !authority.IsOrdinaryKey(c) {
			v.refuse("use a CA with ECDSA from P-256, or RSA from 2048 bits", "the key of %.200s is %s", certificate.Subject(c),
				algorithm.Name(c.PublicKey))
		}
	}

	if v.Weak = Weaknesses(v.Path); v.Weak != "" && !t.AllowWeak {
		v.refuse("sign with SHA-384 under keys of P-384 or RSA-4096 (Vault: signature_bits=384), or set the signer with --allow-weak and --reason",
			"the chain is below CSM's minimum: %.600s", v.Weak)
	}
}

// Weaknesses names the keys and signatures that are below CSM's minimum, or returns "". A root's own signature protects nothing.
func Weaknesses(certs []*x509.Certificate) string {
	var weak []string
	for _, c := range certs {
		name := "the node's certificate"
		if c.IsCA || certificate.SelfSigned(c) {
			name = certificate.Subject(c)
		}

		if algorithm.CheckCA(c.PublicKey) != nil {
			weak = append(weak, fmt.Sprintf("%s in %s", algorithm.Name(c.PublicKey), name))
		}
		if algorithm.CheckSignature(c.SignatureAlgorithm) != nil && !certificate.SelfSigned(c) {
			weak = append(weak, fmt.Sprintf("%s on %s", c.SignatureAlgorithm, name))
		}
	}
	return strings.Join(weak, "; ")
}

// OrderAt returns when to order the successor of a certificate that arrived at now. A person gets half of the lifetime, and a
// machine a third. draw, from 0 to 1, spreads the orders to a machine; those to a person should arrive together.
func OrderAt(signer string, now, end time.Time, draw float64) time.Time {
	const day = 24 * time.Hour

	life := end.Sub(now)
	if signer == Person {
		return end.Add(-min(life/2, 60*day))
	}
	return end.Add(-min(life/3, 45*day) - time.Duration(draw*float64(life/20)))
}
