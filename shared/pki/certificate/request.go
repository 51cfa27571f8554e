package certificate

import (
	"bytes"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"net"
	"net/url"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// MaxRequest is the maximum size of a certificate request, in bytes.
const MaxRequest = 16 << 10

// NewRequest builds a PKCS#10 request (RFC 2986), DER, for the key and names. The subject is empty: names are the SANs.
func NewRequest(key crypto.Signer, n Names) ([]byte, error) {
	n, err := n.Normalise()
	if err != nil {
		return nil, err
	}
	sig, err := algorithm.Signature(key.Public())
	if err != nil {
		return nil, err
	}
	t := &x509.CertificateRequest{SignatureAlgorithm: sig, DNSNames: n.DNS}
	if t.IPAddresses, t.URIs, err = n.X509(); err != nil {
		return nil, err
	}
	der, err := x509.CreateCertificateRequest(rand.Reader, t, key)
	if err != nil {
		return nil, fault.Wrap(err, fault.Internal, "csr", "the certificate request could not be made")
	}
	return der, nil
}

// X509 gives addresses and URIs in the types of crypto/x509 templates.
func (n Names) X509() ([]net.IP, []*url.URL, error) {
	var ips []net.IP
	for _, a := range n.IPs {
		ips = append(ips, a.Unmap().AsSlice())
	}
	var uris []*url.URL
	for _, s := range n.URIs {
		u, err := url.Parse(s)
		if err != nil {
			return nil, nil, fault.Wrap(err, fault.Invalid, "bad-name", "%.80q is not a URI", s)
		}
		uris = append(uris, u)
	}
	return ips, uris, nil
}

// ParseRequest reads a PKCS#10 request. It refuses one that is too long, malformed, not signed by its own key (proof of
// possession), signed with MD5 or SHA-1, or for a key below the floor. The issuer decides which of the requested names
// to grant.
//
// The key may be post-quantum (*algorithm.PublicKey), which crypto/x509 does not support. ParseTLSRequest refuses such
// keys.
func ParseRequest(der []byte) (*x509.CertificateRequest, error) {
	r, err := ReadRequest(der)
	if err != nil {
		return nil, err
	}
	return r, ProveRequest(r)
}

// ParseTLSRequest is ParseRequest for a certificate that Cassandra or CSM itself connects with.
func ParseTLSRequest(der []byte) (*x509.CertificateRequest, error) {
	r, err := ReadRequest(der)
	if err != nil {
		return nil, err
	}
	if err := algorithm.CheckTLS(r.PublicKey); err != nil {
		return nil, err
	}
	return r, ProveRequest(r)
}

// ReadRequest is ParseRequest without the proof of possession, which costs as much as a signature. It lets a caller
// reject a request cheaply before calling ProveRequest.
func ReadRequest(der []byte) (*x509.CertificateRequest, error) {
	if len(der) > MaxRequest {
		return nil, fault.New(fault.Invalid, "csr-too-large", "the certificate request has %d bytes, at most %d are taken",
			len(der), MaxRequest)
	}
	r, err := DecodeRequest(der)
	if err != nil {
		return nil, err
	}
	if err := algorithm.CheckFloor(r.PublicKey); err != nil {
		return nil, err
	}
	switch r.SignatureAlgorithm {
	case x509.MD2WithRSA, x509.MD5WithRSA, x509.SHA1WithRSA, x509.DSAWithSHA1, x509.ECDSAWithSHA1:
		return nil, fault.New(fault.Refused, "weak-signature", "the certificate request is signed with %s", r.SignatureAlgorithm).
			Do("sign it with SHA-384")
	}
	return r, nil
}

// DecodeRequest parses a PKCS#10 request for display, without validating it.
func DecodeRequest(der []byte) (*x509.CertificateRequest, error) {
	r, err := x509.ParseCertificateRequest(der)
	if err != nil || len(r.Extensions) == 0 && bytes.Contains(der, microsoftExtensions) {
		if r, err = readAsWritten(der, err); err != nil {
			return nil, unreadableRequest(err)
		}
	}
	if r.PublicKey = catalogued(r.PublicKey); r.PublicKey == nil {
		r.PublicKey, err = ParsePublicKey(r.RawSubjectPublicKeyInfo)
	}
	return r, err
}

// ProveRequest checks that a request is signed by its own key. It must pass before a certificate is issued.
func ProveRequest(r *x509.CertificateRequest) error {
	err := CheckSignature(r.Raw, r.SignatureAlgorithm, r.PublicKey)
	if fault.HasReason(err, "cannot-sign") || fault.HasReason(err, "not-fips") {
		return err
	}
	if err != nil {
		return fault.Wrap(err, fault.Invalid, "bad-csr-signature", "the certificate request is not signed by its own key").
			Do("make the request again with the key that it is for")
	}
	return nil
}
