package authority

import (
	"context"
	"crypto"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ledger/lookup"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// CertifiedCA is another CA's certificate that one of our CAs signed.
type CertifiedCA struct {
	// Name is the certificate's name in the ledger.
	Name   string
	Issuer *Issuer
	// Chain has the certificate first and the root last.
	Chain []*x509.Certificate
}

// certifyPlan is a certificate that a CA is about to sign. It is complete before anything is written.
type certifyPlan struct {
	signer   *Issuer
	template *x509.Certificate
	public   crypto.PublicKey
	// path leads from the signer to the root.
	path []*x509.Certificate
	// rehearsed is the certificate, signed with throwaway keys.
	rehearsed *x509.Certificate
}

// CheckCertify is a dry run of Certify. The certificate that it returns is signed with a throwaway key.
func (s *Authorities) CheckCertify(ctx context.Context, authority string, c Certification) (*CertifiedCA, error) {
	p, err := s.planCertify(ctx, authority, c)
	if err != nil {
		return nil, err
	}
	return &CertifiedCA{Issuer: p.signer, Chain: append([]*x509.Certificate{p.rehearsed}, p.path...)}, nil
}

// Certify signs the certificate of another CA, and returns it once it is recorded.
func (s *Authorities) Certify(ctx context.Context, authority string, c Certification) (*CertifiedCA, error) {
	p, err := s.planCertify(ctx, authority, c)
	if err != nil {
		return nil, err
	}
	signing, err := s.signingKeys(ctx, p.signer, p.template, c.Actor)
	if err != nil {
		return nil, err
	}
	rec := &clusterv1.IssuerRecord{Name: certificate.Subject(p.template)}
	if err := s.signCA(rec, p.template, p.signer.Certificate, signing, p.public); err != nil {
		return nil, err
	}
	signed, err := certificate.Parse(rec.Certificate)
	if err != nil {
		return nil, err
	}
	by := certificate.Fingerprint(p.signer.Certificate.Raw)
	r, err := state.Reply[*clusterv1.CertifiedCA](ctx, s.log,
		state.Proposal{Actor: c.Actor, Tenant: resource.Segment(authority, "tenants"), Reason: c.Reason,
			Command: &clusterv1.CertifyCA{Issuer: p.signer.Name, IssuerSha256: by[:], Certificate: signed.Raw}})
	if err != nil {
		return nil, err
	}
	return &CertifiedCA{r.Name, p.signer, append([]*x509.Certificate{signed}, p.path...)}, nil
}

func (s *Authorities) planCertify(ctx context.Context, authority string, c Certification) (*certifyPlan, error) {
	signer, path, err := s.Certifier(ctx, authority, c.Issuer)
	if err != nil {
		return nil, err
	}
	who, err := c.readSubject()
	if err != nil {
		return nil, err
	}
	t, err := c.buildTemplate(who, path, s.clock.Now())
	if err != nil {
		return nil, err
	}
	if len(t.SubjectKeyId) == 0 {
		spki, err := certificate.EncodePublicKey(who.public)
		if err != nil {
			return nil, err
		}
		if t.SubjectKeyId, err = KeyID(spki); err != nil {
			return nil, err
		}
	}
	if t.SerialNumber, err = certificate.Serial(s.rand); err != nil {
		return nil, err
	}
	signer.Point(t)
	p := &certifyPlan{signer: signer, template: t, public: who.public, path: path}
	if p.rehearsed, err = p.rehearse(); err == nil && c.Cross == nil {
		err = checkSentChainSize(append([]*x509.Certificate{p.rehearsed}, path...))
	}
	return p, err
}

// Certifier returns the issuer with the given ID, or else the newest root, and its path to the root.
func (s *Authorities) Certifier(ctx context.Context, authority, id string) (*Issuer, []*x509.Certificate, error) {
	if authority == SystemName {
		return nil, nil, fault.New(fault.Invalid, "system-issuer", "the system authority signs identities only").
			Do("use an authority of a tenant")
	}
	a, err := s.Get(ctx, authority)
	if err != nil {
		return nil, nil, err
	}
	i := newestRoot(a)
	if id != "" {
		i = a.findIssuer(resource.Issuer(authority, id))
	}
	see := "choose one that is with --issuer: `csm ca get " + resource.Last(authority) + "` lists them"
	switch {
	case i == nil && id != "":
		return nil, nil, fault.New(fault.NotFound, "no-issuer", "%s has no issuer %.80q", authority, id).Do("%s", see)
	case i == nil:
		return nil, nil, a.explainNoSigner(Root, fault.New(fault.Unavailable, "no-root", "%s has no active root", authority).Do("%s", see))
	case i.State == Revoked:
		return nil, nil, a.errRevoked(i)
	case i.External():
		return nil, nil, fault.New(fault.Refused, "external-root", "the key of %s is not in this authority",
			certificate.Subject(i.Certificate)).Do("%s", see)
	case i.State != Active:
		return nil, nil, fault.New(fault.Refused, "issuer-not-active", "the issuer %s is not active", i.Name).Do("%s", see)
	}
	path := []*x509.Certificate{i.Certificate}
	for at := i; at.Kind != Root && len(path) < certificate.MaxChain; {
		if at = a.findIssuer(at.Parent); at == nil {
			return nil, nil, fault.New(fault.Internal, "broken-chain", "a CA above %s is missing", i.Name)
		}
		path = append(path, at.Certificate)
	}
	return i, path, nil
}

// CheckBelow checks, before there is a request, that a CA can sign an issuing CA of another authority. It returns the
// signer and the new CA's default kind of signatures. p is the key protection if the authority does not exist yet.
func (s *Authorities) CheckBelow(ctx context.Context, above, id, authority string, p keyring.Protection) (*Issuer, Signatures, error) {
	signer, path, err := s.Certifier(ctx, above, id)
	if err != nil {
		return nil, "", err
	}
	if _, err := (&Certification{}).pathLength(path); err != nil {
		return nil, "", err
	}
	a, err := s.Get(ctx, authority)
	switch {
	case err == nil && a.withCertificate(path[len(path)-1]) == nil:
		return nil, "", errAnotherRoot(authority)
	case err == nil:
		p = a.KeyProtection
	case !fault.Is(err, fault.NotFound):
		return nil, "", err
	}
	// Two hybrid CAs and a leaf are more than a node can send, so only CAs directly under a root are hybrid.
	if signer.Kind != Root || signer.Signatures() == ClassicalSignatures {
		return signer, ClassicalSignatures, nil
	}
	return signer, DefaultSignatures(p), nil
}

// rehearse builds the certificate with throwaway keys, to find encoding errors and its size before the CA signs.
func (p *certifyPlan) rehearse() (*x509.Certificate, error) {
	var keys certificate.Signing
	var err error
	if keys.Key, err = algorithm.Generate(algorithm.P384, rand.Reader); err != nil {
		return nil, err
	}
	if p.signer.Signatures() == HybridSignatures {
		if keys.Alternative, err = algorithm.Generate(defaultSecondKey, rand.Reader); err != nil {
			return nil, err
		}
	}
	signer := p.signer.Certificate
	der, err := certificate.Create(p.template,
		&x509.Certificate{Subject: signer.Subject, RawSubject: signer.RawSubject, SubjectKeyId: signer.SubjectKeyId}, p.public, keys)
	if err != nil {
		return nil, err
	}
	return certificate.Parse(der)
}

// certifyCA records a CA certificate that one of our CAs signed in the ledger.
func certifyCA(a *state.Apply, c *clusterv1.CertifyCA) (*clusterv1.CertifiedCA, error) {
	authority := resource.Parent(c.Issuer)
	if authority == SystemName {
		return nil, errOnlyByRotation()
	}
	if err := (Issuers{}).CheckIssuer(a, &clusterv1.RecordCertificate{Issuer: c.Issuer, IssuerSha256: c.IssuerSha256}); err != nil {
		return nil, err
	}
	var tenant, zone string
	if err := a.QueryRow(`SELECT tenant, zone FROM authorities WHERE name = ?`, authority).Scan(&tenant, &zone); err != nil {
		return nil, err
	}
	cert, err := certificate.Parse(c.Certificate)
	if err != nil {
		return nil, err
	}
	if !cert.IsCA {
		return nil, fault.New(fault.Invalid, "not-a-ca", "%s is not a CA certificate", certificate.Subject(cert))
	}
	spki := sha256.Sum256(cert.RawSubjectPublicKeyInfo)
	name, err := ledger.Insert(a,
		&clusterv1.RecordCertificate{Scope: c.Issuer, Tenant: tenant, Zone: zone, Der: c.Certificate, Serial: cert.SerialNumber.Bytes(),
			Subject: cert.Subject.String(), Issuer: c.Issuer, Template: "issuer", Algorithm: algorithm.Name(certificate.KeyOf(cert)),
			Names:     []*clusterv1.CertificateName{{Kind: "cn", Value: cert.Subject.CommonName}},
			KeySha256: spki[:], NotBeforeMs: cert.NotBefore.UnixMilli(), NotAfterMs: cert.NotAfter.UnixMilli()})
	return &clusterv1.CertifiedCA{Name: name}, err
}

// isInLedger reports whether an issuer's certificate is already in the ledger, because another authority signed it or
// also uses it. It refuses a revoked certificate, unless the issuer is external.
func isInLedger(a *state.Apply, i *clusterv1.IssuerRecord, external bool) (bool, error) {
	sum := certificate.Fingerprint(i.Certificate)
	held, err := ledger.Holds(a, sum[:])
	if err != nil || !held || external {
		return held, err
	}
	revoked, err := lookup.IsRevoked(a.Context(), a.Querier(), sum[:])
	if err == nil && revoked {
		err = fault.New(fault.Refused, "revoked-ca", "the certificate of %s is revoked", i.Name).
			Do("make a new request with `csm ca csr`, and have that signed")
	}
	return held, err
}
