package authorityapi

import (
	"cmp"
	"context"
	"crypto/x509"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// certifyPermission is what a person needs on the authority whose key signs the certificate of another CA.
const certifyPermission = "issuer:sign"

// Certify is what the certificate of another CA may hold.
type Certify struct {
	Issuer     string   `json:"issuer,omitempty" maxLength:"63" doc:"issuer of the authority that signs; default its root"`
	Validity   string   `json:"validity,omitempty" doc:"time span; default 3 years, and never longer than that of a CA above" example:"8760h"`
	PathLength *int     `json:"pathLength,omitempty" minimum:"0" maximum:"8" doc:"levels of CAs that may stand below the new one; default as many as the chain above permits"`
	Permitted  []string `json:"permitted,omitempty" maxItems:"64" doc:"names that certificates below may have: DNS:corp.example, IP:10.0.0.0/8, URI:.corp.example; default all"`
	Excluded   []string `json:"excluded,omitempty" maxItems:"64" doc:"names that certificates below may not have"`
	Usages     []string `json:"usages,omitempty" maxItems:"8" doc:"extended key usages of certificates below; default all" example:"[\"serverAuth\",\"clientAuth\"]"`
	Policies   []string `json:"policies,omitempty" maxItems:"16" doc:"OIDs of certificate policies"`
}

// options reads what was asked for, all but the CA itself.
func (b Certify) options(ctx context.Context) (c authority.Certification, err error) {
	c = authority.Certification{Issuer: b.Issuer, PathLength: b.PathLength, Actor: rest.Actor(ctx), Reason: rest.RequestOf(ctx).Reason}
	if c.Validity, err = rest.Span("validity", b.Validity); err != nil {
		return c, err
	}
	if c.Permitted, err = authority.ParseConstraints(b.Permitted); err != nil {
		return c, err
	}
	if c.Excluded, err = authority.ParseConstraints(b.Excluded); err != nil {
		return c, err
	}
	for _, name := range b.Usages {
		u, err := certificate.ParseUsage(name)
		if err != nil {
			return c, err
		}
		c.Usages = append(c.Usages, u)
	}
	for _, text := range b.Policies {
		p, err := x509.ParseOID(text)
		if err != nil {
			return c, fault.New(fault.Invalid, "bad-policy", "%.80q is no object identifier", text).
				Do("write numbers with dots between them, like 1.3.6.1.4.1.99999.1")
		}
		c.Policies = append(c.Policies, p)
	}
	return c, nil
}

// CertifiedCA is the certificate of another CA that a CA of ours signed.
type CertifiedCA struct {
	Name       string    `json:"name,omitempty" doc:"of the certificate in the ledger, for certificates:revoke; empty in a dry run"`
	Issuer     string    `json:"issuer" doc:"the issuer that signs"`
	Subject    string    `json:"subject"`
	Serial     string    `json:"serial,omitempty"`
	SHA256     string    `json:"sha256,omitempty"`
	Algorithm  string    `json:"algorithm"`
	Signatures string    `json:"signatures" enum:"hybrid,classical" doc:"of what the new CA signs"`
	NotBefore  time.Time `json:"notBefore"`
	NotAfter   time.Time `json:"notAfter"`
	PathLength *int      `json:"pathLength,omitempty" doc:"levels of CAs that may stand below it; absent: any number"`
	Permitted  []string  `json:"permitted,omitempty"`
	Excluded   []string  `json:"excluded,omitempty"`
	Usages     []string  `json:"usages,omitempty"`
	Policies   []string  `json:"policies,omitempty"`
	CRL        []string  `json:"crl,omitempty" doc:"where its revocation would be published"`
	PEM        string    `json:"pem,omitempty"`
	Chain      string    `json:"chain,omitempty" doc:"PEM: the certificate, what is above it, and the root last, as :install takes it"`
	Warnings   []string  `json:"warnings,omitempty" doc:"why some programs may not accept it"`
}

func certifiedOf(c *x509.Certificate) CertifiedCA {
	d := certificate.Describe(c)
	out := CertifiedCA{Subject: d.Subject, Algorithm: d.KeyAlgorithm,
		Signatures: string((&authority.Issuer{Certificate: c}).Signatures()), NotBefore: d.NotBefore, NotAfter: d.NotAfter,
		Permitted: authority.Constraints{DNS: c.PermittedDNSDomains, Networks: c.PermittedIPRanges, URIs: c.PermittedURIDomains}.Strings(),
		Excluded:  authority.Constraints{DNS: c.ExcludedDNSDomains, Networks: c.ExcludedIPRanges, URIs: c.ExcludedURIDomains}.Strings(),
		Usages:    d.ExtKeyUsage, CRL: d.CRL}
	if c.MaxPathLen >= 0 {
		out.PathLength = &c.MaxPathLen
	}
	for _, p := range c.Policies {
		out.Policies = append(out.Policies, p.String())
	}
	return out
}

// certifying are the routes by which a CA signs the certificates of other CAs.
func (s *api) certifying(base string, tags []string) {
	rest.Handle(s.API, huma.Operation{OperationID: "signCA", Method: http.MethodPost, Path: base + "/{authority}:sign", Tags: tags,
		Summary: "Sign the certificate of another CA for its request (CSR)"}, certifyPermission,
		func(ctx context.Context, in *struct {
			AuthorityPath
			rest.Created
			Body struct {
				Certify
				CSR string `json:"csr" maxLength:"32768" doc:"PKCS#10 request in PEM or base64"`
			}
		}) (*rest.One[CertifiedCA], error) {
			c, err := in.Body.options(ctx)
			if err != nil {
				return nil, err
			}
			if c.Request, err = certificate.FindRequest([]byte(in.Body.CSR)); err != nil {
				return nil, err
			}
			return s.certify(ctx, in.name(), c, in.ValidateOnly)
		})
	rest.Handle(s.API, huma.Operation{OperationID: "crossSignCA", Method: http.MethodPost,
		Path: base + "/{authority}:crossSign", Tags: tags,
		Summary: "Sign a cross-certificate: name, key and key id of an existing CA certificate"}, certifyPermission,
		func(ctx context.Context, in *struct {
			AuthorityPath
			rest.Created
			Body struct {
				Certify
				Certificate string `json:"certificate" maxLength:"65536" doc:"certificate of the other CA, in PEM or base64"`
			}
		}) (*rest.One[CertifiedCA], error) {
			c, err := in.Body.options(ctx)
			if err != nil {
				return nil, err
			}
			certs, err := certificate.ReadCertificates([]byte(in.Body.Certificate))
			if err != nil {
				return nil, err
			}
			if len(certs) != 1 {
				return nil, fault.New(fault.Invalid, "one-certificate", "%d certificates were given", len(certs)).
					Do("give that of the CA to cross-sign alone")
			}
			c.Cross = certs[0]
			return s.certify(ctx, in.name(), c, in.ValidateOnly)
		})
}

func (s *api) certify(ctx context.Context, name string, c authority.Certification, check bool) (*rest.One[CertifiedCA], error) {
	do := s.Authorities.Certify
	if check {
		do = s.Authorities.CheckCertify
	}
	signed, err := do(ctx, name, c)
	if err != nil {
		return nil, err
	}
	v := certifiedOf(signed.Chain[0])
	v.Issuer = signed.Issuer.Name
	if c.Cross != nil {
		v.Warnings = authority.CrossWarnings(c.Cross)
	}
	if !check {
		d := certificate.Describe(signed.Chain[0])
		v.Name, v.Serial, v.SHA256 = signed.Name, d.Serial, d.SHA256
		v.PEM, v.Chain = string(certificate.EncodePEM(signed.Chain[0])), string(certificate.EncodePEM(signed.Chain...))
	}
	return &rest.One[CertifiedCA]{Body: v}, nil
}

// caParent begins the name of a parent that is an authority of ours: "ca:corp", "ca:corp/eu-west-1", "ca:tenants/shared/authorities/corp".
const caParent = "ca:"

// aboveOf resolves such a name to an authority and issuer. A short name belongs to the tenant of the subordinate
// authority.
func aboveOf(ref, below string) (name, issuer string) {
	if strings.HasPrefix(ref, "tenants/") {
		name, issuer, _ = strings.Cut(ref, "/issuers/")
		return name, issuer
	}
	id, issuer, _ := strings.Cut(ref, "/")
	return resource.Authority(resource.Segment(below, "tenants"), id), issuer
}

// above returns our issuer that will sign an authority's issuing CA, and the new CA's kind of signatures. The caller
// needs the permission on both.
func (s *api) above(ctx context.Context, ref, below string, p keyring.Protection) (*authority.Issuer, authority.Signatures, error) {
	name, issuer := aboveOf(ref, below)
	if err := rest.Authorize(ctx, certifyPermission, name); err != nil {
		return nil, "", err
	}
	return s.Authorities.CheckBelow(ctx, name, issuer, below, p)
}

// issueBelow makes the key of an issuing CA, signs its certificate by another authority, and installs it.
func (s *api) issueBelow(ctx context.Context, ref, name string, o authority.RequestOptions) (*authority.Issuer, error) {
	signer, signatures, err := s.above(ctx, ref, name, o.KeyProtection)
	if err != nil {
		return nil, err
	}
	o.Signatures = cmp.Or(o.Signatures, signatures)
	der, err := s.Authorities.Request(ctx, name, o)
	if err != nil {
		return nil, err
	}
	signed, err := s.Authorities.Certify(ctx, signer.Authority,
		authority.Certification{Request: der, Issuer: resource.Last(signer.Name), Actor: o.Actor,
			Reason: "issuing CA of " + resource.Last(name)})
	if err != nil {
		return nil, err
	}
	return s.Authorities.Install(ctx, name, signed.Chain, o.Actor)
}
