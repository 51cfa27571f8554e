package keystore

import (
	"crypto/x509"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// Entry is one entry of a store as a JVM sees it.
type Entry struct {
	Alias string
	// PrivateKey says whether the entry has a private key; Chain is then the chain that is sent with it. Otherwise Chain is one
	// trusted certificate.
	PrivateKey bool
	Chain      []*x509.Certificate

	key   []byte // encrypted, as in the file
	keyID []byte // PKCS#12's localKeyId
}

// contents holds what a JVM sees in a PKCS#12 or JKS store, and what it ignores.
type contents struct {
	format  Format
	entries []*Entry
	// hidden are certificates that a JVM does not see: in PKCS#12 they belong to no key and are not marked as trusted.
	hidden []*x509.Certificate
	// plainKeys counts the unencrypted private keys in a PKCS#12 store, which a JVM ignores.
	plainKeys int
	// open decrypts the private key of an entry to PKCS#8.
	open func(key []byte) ([]byte, error)
}

// put adds an entry. As in a JVM, it replaces an earlier entry with the same alias.
func (c *contents) put(e *Entry) {
	if i := slices.IndexFunc(c.entries, func(x *Entry) bool { return x.Alias == e.Alias }); i >= 0 {
		c.entries[i] = e
		return
	}
	c.entries = append(c.entries, e)
}

// anchors are the certificates that a JVM trusts when the store is its truststore: each trusted entry, and the first
// certificate of each key entry.
func (c *contents) anchors() []*x509.Certificate {
	var out []*x509.Certificate
	for _, e := range c.entries {
		if len(e.Chain) > 0 {
			out = append(out, e.Chain[0])
		}
	}
	return unique(out)
}

// sameName compares two distinguished names as Java does, ignoring case and string type.
func sameName(a, b []byte) bool {
	if string(a) == string(b) {
		return true
	}
	x, okA := plainName(a)
	y, okB := plainName(b)
	return okA && okB && x == y
}

func plainName(raw []byte) (string, bool) {
	rdns, err := sequence(raw, 0)
	if err != nil {
		return "", false
	}
	var out strings.Builder
	for _, rdn := range rdns {
		var parts []string
		pairs, err := elements(rdn.body)
		if err != nil {
			return "", false
		}
		for _, p := range pairs {
			kv, err := p.children(tagSequence, 2)
			if err != nil {
				return "", false
			}
			value := string(kv[1].full)
			if kv[1].is(12) || kv[1].is(19) { // UTF8String, PrintableString
				value = strings.ToLower(strings.Join(strings.Fields(string(kv[1].body)), " "))
			}
			parts = append(parts, string(kv[0].body)+"="+value)
		}
		slices.Sort(parts)
		out.WriteString(strings.Join(parts, "+") + "\x00")
	}
	return out.String(), true
}

// selfSigned says whether a certificate is signed with its own key. A signature that cannot be checked counts as good.
func selfSigned(c *x509.Certificate) bool {
	if !sameName(c.RawSubject, c.RawIssuer) {
		return false
	}
	err := c.CheckSignature(c.SignatureAlgorithm, c.RawTBSCertificate, c.Signature)
	return err == nil || c.SignatureAlgorithm == x509.UnknownSignatureAlgorithm || strings.Contains(err.Error(), "insecure")
}

// issuerOf finds the issuer of a certificate as a JVM does in PKCS#12: by name, and by key id where both have one.
func issuerOf(c *x509.Certificate, among []*x509.Certificate) *x509.Certificate {
	var fallback *x509.Certificate
	for _, x := range among {
		switch {
		case !sameName(x.RawSubject, c.RawIssuer):
		case len(c.AuthorityKeyId) == 0, len(x.SubjectKeyId) > 0 && string(x.SubjectKeyId) == string(c.AuthorityKeyId):
			return x
		case len(x.SubjectKeyId) == 0:
			fallback = x
		}
	}
	return fallback
}

// chainOf follows the issuers of a leaf until it reaches a self-signed certificate or a missing issuer.
func chainOf(leaf *x509.Certificate, among []*x509.Certificate) []*x509.Certificate {
	var out []*x509.Certificate
	for c := leaf; c != nil && !slices.ContainsFunc(out, c.Equal) && len(out) < 10*certificate.MaxChain; c = issuerOf(c, among) {
		if out = append(out, c); selfSigned(c) {
			break
		}
	}
	return out
}
