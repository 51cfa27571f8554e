package certificate

import (
	"bytes"
	"crypto/x509"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Order puts the certificates of one chain in order, the lowest first, and drops doubles. Certificates that do not form one
// chain are refused. Whether the chain is good for anything is for the caller to judge: signatures by SHA-1 count here.
func Order(certs []*x509.Certificate) ([]*x509.Certificate, error) {
	var left []*x509.Certificate
	for _, c := range certs {
		if !slices.ContainsFunc(left, c.Equal) {
			left = append(left, c)
		}
	}
	if len(left) > MaxChain {
		return nil, fault.New(fault.Invalid, "bad-chain", "the file holds %d different certificates, a chain has at most %d",
			len(left), MaxChain).
			Do("keep only the certificates of this chain")
	}
	lowest := slices.IndexFunc(left, func(c *x509.Certificate) bool {
		return !slices.ContainsFunc(left, func(below *x509.Certificate) bool { return below != c && SignedBy(below, c) })
	})
	if lowest < 0 {
		return left, nil
	}
	var out []*x509.Certificate
	for next := lowest; next >= 0; {
		c := left[next]
		out, left = append(out, c), slices.Delete(left, next, next+1)
		next = slices.IndexFunc(left, func(above *x509.Certificate) bool { return SignedBy(c, above) })
	}
	if len(left) == 0 {
		return out, nil
	}
	if last := out[len(out)-1]; !SelfSigned(last) {
		return nil, fault.New(fault.Invalid, "bad-chain", "%s is not signed by any certificate of the file: that of %s is missing",
			Subject(last), last.Issuer).
			Do("add the missing certificate")
	}
	var names []string
	for _, c := range left {
		names = append(names, Subject(c))
	}
	return nil, fault.New(fault.Invalid, "bad-chain", "the file holds certificates that are not part of the chain of %s: %.300s",
		Subject(out[0]), strings.Join(names, "; ")).
		Do("remove them, or add the certificates that are missing between them")
}

// SelfSigned says whether a certificate is a root: signed by its own key, SHA-1 included. A root is trusted because a person says so, not
// for its signature.
func SelfSigned(c *x509.Certificate) bool { return SignedBy(c, c) }

// SignedBy says whether the name and the key of above are those that signed c. Unlike CheckSignatureFrom it also follows signatures by
// SHA-1, which prove nothing today but tell which certificates belong together.
func SignedBy(c, above *x509.Certificate) bool {
	return bytes.Equal(c.RawIssuer, above.RawSubject) && CheckSignature(c.Raw, c.SignatureAlgorithm, KeyOf(above)) == nil
}
