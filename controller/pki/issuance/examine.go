package issuance

import (
	"crypto"
	"crypto/x509"
	"strings"
	"unicode/utf8"

	"github.com/cassandra-security-manager/csm/controller/pki/issuance/challenge"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// parsedRequest is a certificate request that has passed all stateless checks except the proof of possession.
type parsedRequest struct {
	request   *x509.CertificateRequest
	proved    bool
	public    crypto.PublicKey
	spki      []byte
	algorithm algorithm.Key
	names     certificate.Names
	subject   string
	// possession, if set, proves the key in place of the request's signature.
	possession func() error
}

// parseRequest reads a request from its CSR, or from the bare key of an ML-KEM receiver.
func (s *Issuance) parseRequest(r *Request) (*parsedRequest, error) {
	if r.Key == nil {
		return s.parseCSR(r.CSR, r.Names.Wildcards || r.FromCSR) // namesUnder decides, once the template is known
	}
	key, err := challenge.Receiver(r.Key)
	if err != nil {
		return nil, err
	}
	return &parsedRequest{request: &x509.CertificateRequest{}, public: key, spki: r.Key, algorithm: key.Algorithm(),
		possession: r.Possession}, nil
}

// parseCSR parses an untrusted request, checks its size, form and key strength, and normalises its names.
func (s *Issuance) parseCSR(csr []byte, wildcards bool) (*parsedRequest, error) {
	r, err := certificate.ReadRequest(csr)
	if err != nil {
		return nil, err
	}
	alg, err := algorithm.OfPublic(r.PublicKey)
	if err != nil {
		return nil, err
	}
	if alg == algorithm.P256 {
		return nil, fault.New(fault.Refused, "weak-key", "P-256 keys are too weak").Do("make a %s key", algorithm.Default)
	}
	if len(r.EmailAddresses) > 0 {
		return nil, fault.New(fault.Refused, "name-not-allowed", "the request contains an e-mail address").Do("leave it out")
	}
	names := certificate.OfRequest(r)
	names.Wildcards = wildcards
	if names, err = names.Normalise(); err != nil {
		return nil, err
	}
	return &parsedRequest{request: r, public: r.PublicKey, spki: r.RawSubjectPublicKeyInfo, algorithm: alg, names: names,
		subject: r.Subject.CommonName}, nil
}

// provePossession refuses a request whose key the requester does not hold. Retries reuse a successful result.
func (w *parsedRequest) provePossession() error {
	if w.proved {
		return nil
	}
	prove := w.possession
	if prove == nil {
		prove = func() error { return certificate.ProveRequest(w.request) }
	}
	err := prove()
	w.proved = err == nil
	return err
}

// grantNames returns the names for the certificate: exactly the allowed ones. It refuses a request for any other. With
// fromCSR and no allowed names, it returns the requested names.
func grantNames(requested, allowed certificate.Names, fromCSR bool) (certificate.Names, error) {
	if fromCSR && allowed.Empty() {
		return requested, nil
	}
	allowed, err := allowed.Normalise()
	if err != nil {
		return certificate.Names{}, err
	}
	if !allowed.Contains(requested) {
		return certificate.Names{}, fault.New(fault.Refused, "name-not-allowed",
			"the request contains %.300s, which is not a name of this node or application",
			allowed.Missing(requested)).Do("take it out of the request, or add it with `csm app update` or `csm node set-names`")
	}
	return allowed, nil
}

const maxCommonName = 64 // ub-common-name, RFC 5280, A.1

func (r *Request) check(t Template) error {
	if len(r.RequestID) > 64 || (r.RequestID == "" && t.NeedsNode) {
		return fault.New(fault.Invalid, "bad-request-id", "a request id has 1 to 64 bytes; only requests for applications may omit it").
			Do("use a fresh UUID, and the same one when asking again")
	}
	if resource.Segment(r.Authority, "tenants") != r.Tenant || r.Tenant == "" {
		return fault.New(fault.Refused, "wrong-tenant", "%.200s is not an authority of tenant %.63q", r.Authority, r.Tenant).
			Do("use an authority of the same tenant")
	}
	if r.Node != "" && resource.Segment(r.Node, "tenants") != r.Tenant {
		return fault.New(fault.Refused, "wrong-tenant", "%.200s is not a node of tenant %.63q", r.Node, r.Tenant)
	}
	if t.NeedsNode && r.Node == "" {
		return fault.New(fault.Invalid, "no-node", "template %s needs a node", t.Name).
			Do("use template application or server for what is not a node")
	}
	if (t.Name == probeTemplate.Name) != (r.Task != "") {
		return fault.New(fault.Invalid, "no-task", "a probe is for a task, and nothing else is").Do("ask through the agents' protocol")
	}
	if utf8.RuneCountInString(r.Subject) > maxCommonName ||
		strings.ContainsFunc(r.Subject, func(c rune) bool { return c < ' ' || c == 0x7f || c == 0xFFFD }) {
		return fault.New(fault.Invalid, "bad-subject", "the common name is longer than %d characters or holds control characters",
			maxCommonName).Do("use a shorter one; names belong among the DNS names")
	}
	return nil
}

// fillFromCSR takes the subject and template from the CSR if the caller left them empty. It drops a common name that is
// too long if it is also a DNS name, because keytool and others write the host name in both places.
func (r *Request) fillFromCSR(w *parsedRequest) {
	if r.Subject == "" {
		r.Subject = w.subject
		if len(r.Subject) > maxCommonName && w.names.Contains(certificate.Names{DNS: []string{r.Subject}}) {
			r.Subject = ""
		}
	}
	if r.Template == "" {
		r.Template = appTemplate.Name
		if asksForServerAuth(w.request) {
			r.Template = serverTemplate.Name
		}
	}
}

// commonName returns the requested common name, or else the node's ID, or else the first name that fits.
func (r *Request) commonName(n certificate.Names) string {
	if r.Subject != "" {
		return r.Subject
	}
	candidates := append([]string{}, n.DNS...)
	candidates = append(append(candidates, n.IPStrings()...), n.URIs...)
	if r.Node != "" {
		candidates = append([]string{resource.Last(r.Node)}, candidates...)
	}
	for _, c := range candidates {
		if c != "" && len(c) <= maxCommonName {
			return c
		}
	}
	return ""
}

func checkHost(t Template, n certificate.Names, cn string) error {
	if t.NeedsHost && len(n.DNS)+len(n.IPs) == 0 {
		return fault.New(fault.Refused, "no-names", "the certificate of a node needs a DNS name or an address").
			Do("set them with `csm node`")
	}
	if n.Empty() && cn == "" {
		return fault.New(fault.Invalid, "no-names", "the certificate would contain no name").Do("give a subject or names")
	}
	return nil
}

// sameUsages reports whether a and b list the same usages in the same order.
func sameUsages(a, b []x509.ExtKeyUsage) bool {
	if len(a) != len(b) {
		return false
	}
	for i := range a {
		if a[i] != b[i] {
			return false
		}
	}
	return true
}
