package authority

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/x509"
	"crypto/x509/pkix"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// Certification describes the CA certificate that one of our CAs is asked to sign.
type Certification struct {
	// Request is a PKCS#10 request in DER.
	Request []byte
	// Cross is used instead of Request. It is the certificate of a CA that keeps its name, key and key ID (RFC 4949,
	// cross-certificate).
	Cross *x509.Certificate
	// Issuer is the last segment of the signing issuer's name. If it is empty, the newest root signs.
	Issuer string
	// Validity defaults to IssuerValidity. The certificate never outlives a CA above it.
	Validity time.Duration
	// PathLength is the number of CAs allowed below the new one. If it is nil, it is the most that the chain above permits.
	PathLength *int
	// Permitted and Excluded constrain the names in certificates below the CA.
	Permitted, Excluded Constraints
	// Usages restricts the extended key usages of certificates below the CA. If it is empty, only the chain above restricts them.
	Usages   []x509.ExtKeyUsage
	Policies []x509.OID
	Actor    string
	Reason   string
}

// subjectCA is the CA to certify, as its request or certificate describes it.
type subjectCA struct {
	template *x509.Certificate
	public   crypto.PublicKey
	// second is the extension that names its post-quantum key, or nil.
	second *pkix.Extension
}

// readSubject returns the name and key to certify. It refuses weak keys, and requests that their own key did not sign.
func (c *Certification) readSubject() (*subjectCA, error) {
	if c.Cross != nil {
		return c.readCrossSubject()
	}
	r, err := certificate.ParseTLSRequest(c.Request)
	if err != nil {
		return nil, err
	}
	second, err := secondKeyExtension(r.Extensions)
	return &subjectCA{&x509.Certificate{Subject: r.Subject, RawSubject: r.RawSubject}, r.PublicKey, second}, err
}

func (c *Certification) readCrossSubject() (*subjectCA, error) {
	other := c.Cross
	name := certificate.Subject(other)
	if oldRoot := other.Version < 3 && certificate.SelfSigned(other); !oldRoot && (!other.IsCA || !other.BasicConstraintsValid) {
		return nil, fault.New(fault.Invalid, "not-a-ca", "%s is not a CA certificate", name).Do("give the certificate of a CA")
	}
	if bytes.Equal(other.RawSubject, other.RawIssuer) && !certificate.SelfSigned(other) {
		return nil, fault.New(fault.Invalid, "bad-signature", "%s is not signed by its own key", name).
			Do("get the certificate from its owner again, and compare its SHA-256 fingerprint")
	}
	if err := algorithm.CheckCA(certificate.KeyOf(other)); err != nil {
		return nil, err
	}
	if err := algorithm.CheckTLS(certificate.KeyOf(other)); err != nil {
		return nil, err
	}
	t := &x509.Certificate{Subject: other.Subject, RawSubject: other.RawSubject, SubjectKeyId: other.SubjectKeyId}
	// The constraints of the CA's own certificate also apply here.
	for _, e := range other.Extensions {
		if !e.Id.Equal(oidNameConstraints) {
			continue
		}
		if !c.Permitted.isEmpty() || !c.Excluded.isEmpty() {
			return nil, fault.New(fault.Invalid, "constrained-already",
				"%s has name constraints, which the cross-certificate repeats", name).Do("leave yours out")
		}
		t.ExtraExtensions = append(t.ExtraExtensions, e)
	}
	second, err := secondKeyExtension(other.Extensions)
	return &subjectCA{t, certificate.KeyOf(other), second}, err
}

// secondKeyExtension returns the extension that names a post-quantum key, or nil.
func secondKeyExtension(extensions []pkix.Extension) (*pkix.Extension, error) {
	key, err := certificate.AlternativeKey(&x509.Certificate{Extensions: extensions})
	if key == nil || err != nil {
		return nil, err
	}
	if k, ok := key.(*algorithm.PublicKey); !ok || !k.Algorithm().Signs() {
		return nil, fault.New(fault.Refused, "second-key", "the second key is %s, which is no post-quantum key that signs",
			algorithm.Name(key)).Do("make the request with `csm ca csr`")
	}
	named, err := certificate.AlternativeKeyExtension(key)
	return &named, err
}

// buildTemplate returns the certificate's content, except serial number and URLs. path leads from the signer to the root.
func (c *Certification) buildTemplate(who *subjectCA, path []*x509.Certificate, now time.Time) (*x509.Certificate, error) {
	t, signer := *who.template, path[0]
	if len(who.template.Subject.Names) == 0 {
		return nil, fault.New(fault.Invalid, "no-subject", "the CA has no name").
			Do("make a request with a subject, for example CN=Example Issuing CA")
	}
	for _, above := range path {
		if bytes.Equal(t.RawSubject, above.RawSubject) || certificate.SameKey(who.public, certificate.KeyOf(above)) {
			return nil, fault.New(fault.Refused, "same-ca", "%s has the name or the key of a CA that is above it", certificate.Subject(&t)).
				Do("give the CA a name and a key of its own")
		}
	}
	var err error
	if t.MaxPathLen, err = c.pathLength(path); err != nil {
		return nil, err
	}
	t.MaxPathLenZero = t.MaxPathLen == 0
	t.NotBefore, t.NotAfter = now.UTC().Truncate(time.Second).Add(-Backdate), now.UTC().Truncate(time.Second).Add(cmp.Or(c.Validity,
		IssuerValidity))
	bounds := path
	if c.Cross != nil {
		bounds = append(slices.Clone(path), c.Cross)
	}
	for _, b := range bounds {
		if b.NotAfter.Before(t.NotAfter) {
			t.NotAfter = b.NotAfter
		}
		if b.NotBefore.After(t.NotBefore) {
			t.NotBefore = b.NotBefore
		}
	}
	if !t.NotAfter.After(now) || t.NotBefore.After(now) {
		return nil, fault.New(fault.Refused, "expired-chain", "%s, or a CA above it, is not valid now", certificate.Subject(signer)).
			Do("choose another issuer; `csm ca get` lists them")
	}
	t.IsCA, t.BasicConstraintsValid, t.KeyUsage = true, true, x509.KeyUsageCertSign|x509.KeyUsageCRLSign
	if who.second != nil && (&Issuer{Certificate: signer}).Signatures() == HybridSignatures {
		t.ExtraExtensions = append(slices.Clip(t.ExtraExtensions), *who.second)
	}
	return &t, c.addConstraints(&t, path)
}

// addConstraints adds the constraints to t. It refuses any that the chain above does not permit.
func (c *Certification) addConstraints(t *x509.Certificate, path []*x509.Certificate) error {
	t.ExtKeyUsage, t.Policies = c.Usages, c.Policies
	if c.Cross != nil && len(c.Usages) == 0 {
		t.ExtKeyUsage, t.UnknownExtKeyUsage = c.Cross.ExtKeyUsage, c.Cross.UnknownExtKeyUsage
	}
	t.PermittedDNSDomainsCritical = true // in crypto/x509 this marks the whole extension as critical
	t.PermittedDNSDomains, t.PermittedIPRanges, t.PermittedURIDomains = c.Permitted.DNS, c.Permitted.Networks, c.Permitted.URIs
	t.ExcludedDNSDomains, t.ExcludedIPRanges, t.ExcludedURIDomains = c.Excluded.DNS, c.Excluded.Networks, c.Excluded.URIs
	if err := certificate.LimitsOf(path...).Check(c.Permitted.boundaryNames(), "", c.Usages...); err != nil {
		return err
	}
	for _, above := range path[:len(path)-1] { // the root's policies do not count (RFC 5280, 6.1)
		for _, p := range c.Policies {
			if len(above.Policies) > 0 &&
				!slices.ContainsFunc(above.Policies, func(o x509.OID) bool { return o.Equal(p) || o.String() == anyPolicy }) {
				return fault.New(fault.Refused, "policy-not-permitted", "%s does not permit the policy %s", certificate.Subject(above), p).
					Do("leave it out, or use another issuer")
			}
		}
	}
	return nil
}

const anyPolicy = "2.5.29.32.0"

// pathLength returns the number of CAs allowed below the new one, or -1 for no limit.
func (c *Certification) pathLength(path []*x509.Certificate) (int, error) {
	free, by := levelsBelow(path)
	if free == 0 {
		return 0, fault.New(fault.Refused, "path-length", "no CA may stand below %s: the path length of %s ends there",
			certificate.Subject(path[0]), certificate.Subject(by)).
			Do("let a CA higher up sign, or create an authority with `csm ca create --levels 2`")
	}
	most := max(free-1, -1)
	if c.Cross != nil {
		if own, _ := levelsBelow([]*x509.Certificate{c.Cross}); own >= 0 && (most < 0 || own < most) {
			most = own
		}
	}
	if c.PathLength == nil {
		return most, nil
	}
	if *c.PathLength < 0 || most >= 0 && *c.PathLength > most {
		return 0, fault.New(fault.Refused, "path-length", "a path length of %d is not permitted below %s: the longest is %d",
			*c.PathLength, certificate.Subject(path[0]), most).Do("ask for a shorter one")
	}
	return *c.PathLength, nil
}

// levelsBelow returns how many CAs may follow the lowest one of a path, or -1 for any number, and the CA that sets the
// limit.
func levelsBelow(path []*x509.Certificate) (free int, by *x509.Certificate) {
	free = -1
	for below, c := range path {
		if !c.BasicConstraintsValid || c.MaxPathLen < 0 || c.MaxPathLen == 0 && !c.MaxPathLenZero {
			continue
		}
		if n := max(c.MaxPathLen-below, 0); free < 0 || n < free {
			free, by = n, c
		}
	}
	return free, by
}

// The smallest size of a node's certificate in bytes, and the size of a post-quantum signature.
const (
	leafSize       = 650
	hybridLeafSize = leafSize + 3350
)

// checkSentChainSize refuses a CA whose chain would be too large for any node certificate, because Cassandra nodes send
// the CAs too. path has the CA first and the root last.
func checkSentChainSize(path []*x509.Certificate) error {
	size := leafSize
	if (&Issuer{Certificate: path[0]}).Signatures() == HybridSignatures {
		size = hybridLeafSize
	}
	for _, c := range path[:len(path)-1] {
		size += len(c.Raw)
	}
	if size <= keystore.MaxSentChain {
		return nil
	}
	return fault.New(fault.Refused, "chain-too-large",
		"%s could issue no node certificate: a node would send %d bytes of certificates, and links between Cassandra nodes fail above %d",
		certificate.Subject(path[0]), size, keystore.MaxSentChain).
		Do("make the request with `csm ca csr CA --region REGION --signatures classical`, or have a CA higher up sign it")
}
