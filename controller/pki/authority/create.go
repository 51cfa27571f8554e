package authority

import (
	"cmp"
	"context"
	"crypto"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// CreateOptions holds the settings of a new authority.
type CreateOptions struct {
	DisplayName string
	// Algorithm is the key algorithm of the root and the issuers. The default is P-384.
	Algorithm algorithm.Key
	// Validity is the root's lifetime. The default is RootValidity.
	Validity time.Duration
	// KeyProtection says where all keys of the authority must be stored, including later ones. The empty value allows any place.
	KeyProtection keyring.Protection
	// Signatures defaults to DefaultSignatures.
	Signatures Signatures
	// SecondKey is the root's post-quantum key, and makes the authority hybrid. The default is ML-DSA-65.
	SecondKey algorithm.Key
	// Levels is the number of CA levels allowed below the root. The default is 1, for the issuing CAs.
	Levels int
	Actor  string
	Reason string
}

// Genesis creates the system authority: a self-signed P-384 CA, valid for 15 years, for the trust domain
// "<systemID>.csm". A second call with the same ID returns the existing authority.
func (s *Authorities) Genesis(ctx context.Context, systemID, actor string) (*Authority, error) {
	return s.GenesisIn(ctx, "", systemID, actor)
}

// GenesisIn is like Genesis, and makes the key in an HSM or Vault unless p is empty.
func (s *Authorities) GenesisIn(ctx context.Context, p keyring.Protection, systemID, actor string) (*Authority, error) {
	if err := resource.CheckID("system id", systemID); err != nil {
		return nil, err
	}
	td := systemID + ".csm"
	if a, err := s.Get(ctx, SystemName); err == nil {
		if a.TrustDomain == td {
			return a, nil
		}
		return nil, fault.New(fault.Conflict, "system-exists", "the system authority belongs to %s", a.TrustDomain).
			Do("use an empty data_dir for a new system")
	} else if !fault.Is(err, fault.NotFound) {
		return nil, err
	}
	subject := systemSubject(systemID, 1)
	return s.createRoot(ctx, SystemName, "", td, subject,
		CreateOptions{DisplayName: "System", Signatures: ClassicalSignatures, KeyProtection: p, Actor: actor, Reason: "genesis"})
}

// CreateRoot creates a tenant's authority and its self-signed root. The root signs no leaves.
func (s *Authorities) CreateRoot(ctx context.Context, tenant, id string, o CreateOptions) (*Authority, error) {
	if err := s.CheckCreate(ctx, tenant, id, o.Algorithm); err != nil {
		return nil, err
	}
	if err := s.CheckSecondKey(o); err != nil {
		return nil, err
	}
	name := resource.Authority(tenant, id)
	subject := pkix.Name{CommonName: id + " root", OrganizationalUnit: []string{tenant},
		Organization: []string{"Cassandra Security Manager"}}
	return s.createRoot(ctx, name, tenant, "", subject, o)
}

// CheckCreate returns the error that CreateRoot, followed by CreateIssuer for each region, would return for these arguments.
func (s *Authorities) CheckCreate(ctx context.Context, tenant, id string, alg algorithm.Key, regions ...string) error {
	if err := resource.CheckID("tenant", tenant); err != nil {
		return err
	}
	if err := resource.CheckID("authority", id); err != nil {
		return err
	}
	for _, r := range regions {
		if err := resource.CheckID("region", r); err != nil {
			return err
		}
	}
	if _, err := s.parseAlgorithm(alg); err != nil {
		return err
	}
	name := resource.Authority(tenant, id)
	if _, err := s.Get(ctx, name); err == nil {
		return errAuthorityExists(name)
	} else if !fault.Is(err, fault.NotFound) {
		return err
	}
	return nil
}

func errAuthorityExists(name string) error {
	return fault.New(fault.Conflict, "authority-exists", "there is an authority %s", name).Do("take another id, or use this one")
}

func (s *Authorities) createRoot(ctx context.Context, name, tenant, td string, subject pkix.Name, o CreateOptions) (*Authority, error) {
	alg, err := s.parseAlgorithm(o.Algorithm)
	if err != nil {
		return nil, err
	}
	if o.Validity == 0 {
		o.Validity = RootValidity
	}
	issuer := resource.Issuer(name, "root")
	key := keySpec{issuer, alg, o.KeyProtection, "", o.Actor}
	rec, pub, err := s.generateKey(ctx, key)
	if err != nil {
		return nil, err
	}
	tmpl, err := s.caTemplate(subject, pub, o.Validity)
	if err != nil {
		return nil, err
	}
	if td != "" {
		configureSystemRoot(tmpl, td)
	} else {
		tmpl.MaxPathLen = max(o.Levels, 1)
	}
	if chooseSignatures(o) == HybridSignatures {
		named, err := s.newSecondKey(ctx, rec.Key, key, o.SecondKey)
		if err != nil {
			return nil, err
		}
		tmpl.ExtraExtensions = append(tmpl.ExtraExtensions, named)
	}
	signing, err := s.signingKeys(ctx, &Issuer{Key: rec.Key, Certificate: &x509.Certificate{Extensions: tmpl.ExtraExtensions}}, tmpl,
		o.Actor)
	if err != nil {
		return nil, err
	}
	if err := s.signCA(rec, tmpl, tmpl, signing, pub); err != nil {
		return nil, err
	}
	rec.Kind, rec.Parent = string(Root), issuer
	if name == SystemName { // each rotation chooses the place of its key, so the authority requires none
		o.KeyProtection = ""
	}
	err = s.propose(ctx, state.Proposal{Actor: o.Actor, Tenant: tenant, Reason: o.Reason, Command: &clusterv1.CreateAuthority{
		Name: name, Tenant: tenant, DisplayName: o.DisplayName, Algorithm: string(alg), Root: rec, TrustDomain: td,
		KeyProtection: string(o.KeyProtection)}})
	if err != nil {
		return nil, err
	}
	return s.Get(ctx, name)
}

// CheckIssuer is a dry run of CreateIssuer. It returns the authority and the root that would sign.
func (s *Authorities) CheckIssuer(ctx context.Context, authority, region string) (*Authority, *Issuer, error) {
	if err := resource.CheckID("region", region); err != nil {
		return nil, nil, err
	}
	if authority == SystemName {
		return nil, nil, fault.New(fault.Invalid, "system-issuer", "the system authority signs by its root")
	}
	if err := s.refusePinned(ctx, authority); err != nil {
		return nil, nil, err
	}
	a, err := s.Get(ctx, authority)
	if err != nil {
		return nil, nil, err
	}
	root := newestRoot(a)
	if root == nil {
		return nil, nil, a.explainNoSigner(Root, fault.New(fault.Unavailable, "no-root", "%s has no active root", authority))
	}
	if s.clock.Now().After(root.Certificate.NotAfter) {
		return nil, nil, fault.New(fault.Refused, "root-expired", "the root of %s has expired", authority).
			Do("%s", ReplacementRemedy(authority))
	}
	if strings.HasPrefix(root.Key, externalKey) {
		return nil, nil, fault.New(fault.Refused, "external-root", "the root of %s is not here", authority).
			Do("make a request with `csm ca csr %s --region %s`, have it signed, and install the chain", resource.Last(authority), region)
	}
	return a, root, nil
}

// CreateIssuer creates an issuing CA for a region of a tenant's authority. It has path length 0 and is valid for 3
// years, but never outlives its root. It takes over from an existing issuer of the region at once; that one stays
// active until it is retired.
func (s *Authorities) CreateIssuer(ctx context.Context, authority, region, actor string) (*Issuer, error) {
	a, root, err := s.CheckIssuer(ctx, authority, region)
	if err != nil {
		return nil, err
	}
	return s.createIssuer(ctx, a, root, region, actor, "issuing CA of "+region)
}

// createIssuer creates a region's next issuing CA from the given view of the authority. Of two callers with the same
// view, one is refused.
func (s *Authorities) createIssuer(ctx context.Context, a *Authority, root *Issuer, region, actor, reason string) (*Issuer, error) {
	authority, n := a.Name, 1+a.countIssuing(region)
	name := resource.Issuer(authority, region+"-"+strconv.Itoa(n))
	key := keySpec{name, childAlgorithm(a.Algorithm), a.KeyProtection, region, actor}
	rec, pub, err := s.generateKey(ctx, key)
	if err != nil {
		return nil, err
	}
	validity := min(IssuerValidity, root.Certificate.NotAfter.Sub(s.clock.Now()))
	tmpl, err := s.caTemplate(issuingSubject(authority, a.Tenant, region, n), pub, validity)
	if err != nil {
		return nil, err
	}
	tmpl.MaxPathLen, tmpl.MaxPathLenZero = 0, true
	root.Point(tmpl)
	if root.Signatures() == HybridSignatures {
		named, err := s.newSecondKey(ctx, rec.Key, key, defaultSecondKey)
		if err != nil {
			return nil, err
		}
		tmpl.ExtraExtensions = append(tmpl.ExtraExtensions, named)
	}
	signing, err := s.signingKeys(ctx, root, tmpl, actor)
	if err != nil {
		return nil, err
	}
	if err := s.signCA(rec, tmpl, root.Certificate, signing, pub); err != nil {
		return nil, err
	}
	rec.Kind, rec.Region, rec.Zone, rec.Parent = string(Issuing), region, a.Zone, root.Name
	res, err := s.commit(ctx,
		state.Proposal{Actor: actor, Tenant: a.Tenant, Reason: reason, Command: &clusterv1.CreateIssuer{Authority: authority, Issuer: rec}})
	if err != nil {
		return nil, err
	}
	if a, err = s.Get(ctx, authority); err != nil {
		return nil, err
	}
	return a.findCreated(name, region, res)
}

// findCreated returns the issuing CA that a command created. If the command was a repeat, the first attempt created the
// CA, possibly under another name.
func (a *Authority) findCreated(name, region string, by state.Result) (*Issuer, error) {
	for _, i := range a.Issuers {
		if by.Repeated && i.Kind == Issuing && i.Region == region && i.CreateTime.Equal(by.Time) {
			name = i.Name
		}
	}
	if i := a.findIssuer(name); i != nil {
		return i, nil
	}
	return nil, fault.New(fault.NotFound, "no-issuer", "the new issuing CA of %s has not reached this controller yet", region).
		Do("see `csm ca get %s`", resource.Last(a.Name))
}

func newestRoot(a *Authority) *Issuer {
	var best *Issuer
	for k := range a.Issuers {
		if i := &a.Issuers[k]; i.Kind == Root && i.State == Active && (best == nil || i.CreateTime.After(best.CreateTime)) {
			best = i
		}
	}
	return best
}

// SetState activates or retires an issuer. Its certificates stay valid, and it keeps publishing revocation lists.
func (s *Authorities) SetState(ctx context.Context, issuer string, st State, actor, reason string) error {
	err := s.propose(ctx, state.Proposal{Actor: actor, Tenant: resource.Segment(issuer, "tenants"), Reason: reason,
		Command: &clusterv1.SetIssuerState{Issuer: issuer, State: string(st)}})
	s.Forget(resource.Parent(issuer))
	return err
}

func (s *Authorities) propose(ctx context.Context, p state.Proposal) error {
	_, err := s.commit(ctx, p)
	return err
}

func (s *Authorities) commit(ctx context.Context, p state.Proposal) (state.Result, error) {
	if err := s.proposeResponder(ctx, p); err != nil {
		return state.Result{}, err
	}
	res, err := s.log.Propose(ctx, p)
	if err != nil {
		return res, err
	}
	switch c := p.Command.(type) {
	case *clusterv1.CreateAuthority:
		s.Forget(c.Name)
	case *clusterv1.CreateIssuer:
		s.Forget(c.Authority)
	}
	return res, nil
}

func (s *Authorities) parseAlgorithm(k algorithm.Key) (algorithm.Key, error) {
	if k == algorithm.P256 {
		return "", fault.New(fault.Invalid, "weak-key", "P-256 is too weak for a CA").
			Do("leave the algorithm out: %s is the default", algorithm.Default)
	}
	parsed, err := algorithm.Parse(string(k))
	if err == nil && parsed != algorithm.P256 && !slices.Contains(algorithm.All(), parsed) {
		return "", fault.New(fault.Invalid, "unknown-algorithm", "CSM makes no %s keys: one can take minutes", parsed).
			Do("use one of %v, or make the CA elsewhere and take it over with `csm ca import`", algorithm.All())
	}
	return parsed, err
}

// childAlgorithm returns the key algorithm for CAs under one with algorithm k. It limits RSA sizes, because an imported
// CA may have a key size that takes minutes to generate.
func childAlgorithm(k algorithm.Key) algorithm.Key {
	if k == algorithm.RSA6144 || k == algorithm.RSA8192 {
		return algorithm.RSA4096
	}
	return k
}

// keySpec describes a key to generate for an issuer.
type keySpec struct {
	issuer     string
	algorithm  algorithm.Key
	protection keyring.Protection
	// region is where the key should preferably be held. If it is empty, a local token is preferred.
	region, actor string
}

// generateKey generates an issuer's key under a unique name. A later failure leaves an unused key behind.
func (s *Authorities) generateKey(ctx context.Context, k keySpec) (*clusterv1.IssuerRecord, crypto.PublicKey, error) {
	serial, err := certificate.Serial(s.rand)
	if err != nil {
		return nil, nil, err
	}
	name := k.issuer + "/keys/" + hex.EncodeToString(serial.Bytes()[16:])
	info, err := s.createKey(ctx, name, k)
	if err != nil {
		return nil, nil, err
	}
	spki, err := certificate.EncodePublicKey(info.Public)
	if err != nil {
		return nil, nil, fmt.Errorf("authority: encode public key: %w", err)
	}
	sum := sha256.Sum256(spki)
	return &clusterv1.IssuerRecord{Name: k.issuer, PublicId: hex.EncodeToString(sum[:10]), Key: info.Name,
		CrlShards: uint32(s.options.CRLShards), BaseUrls: s.baseURLs(ctx)}, info.Public, nil
}

func (s *Authorities) createKey(ctx context.Context, name string, k keySpec) (keyring.KeyInfo, error) {
	if k.protection != "" {
		return s.keys.CreateHeldKey(ctx, k.protection, name, k.algorithm, k.region, k.actor)
	}
	return s.keys.CreateKey(ctx, name, k.algorithm, k.actor)
}

func (s *Authorities) baseURLs(ctx context.Context) []string {
	given := s.options.BaseURLs
	if s.options.Addresses != nil {
		given = s.options.Addresses(ctx)
	}
	urls := make([]string, 0, len(given))
	for _, u := range given {
		if u = strings.TrimRight(u, "/"); u != "" {
			urls = append(urls, u)
		}
	}
	return urls
}

func (s *Authorities) caTemplate(subject pkix.Name, pub crypto.PublicKey, validity time.Duration) (*x509.Certificate, error) {
	serial, err := certificate.Serial(s.rand)
	if err != nil {
		return nil, err
	}
	spki, err := certificate.EncodePublicKey(pub)
	if err != nil {
		return nil, fmt.Errorf("authority: encode public key: %w", err)
	}
	ski, err := KeyID(spki)
	if err != nil {
		return nil, err
	}
	// If a jump of the clock turns out to be wrong, the CA must be valid after its correction.
	now := s.clock.Now().UTC().Truncate(time.Second)
	start := s.store.SteadyTime(now).Truncate(time.Second).Add(-Backdate)
	return &x509.Certificate{SerialNumber: serial, Subject: subject, NotBefore: start, NotAfter: now.Add(validity),
		KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign, BasicConstraintsValid: true, IsCA: true, SubjectKeyId: ski}, nil
}

// KeyID returns the subject key identifier: the leftmost 160 bits of the SHA-256 of the public key's bit string (RFC
// 7093, 2(1)). spki is the SubjectPublicKeyInfo in DER.
func KeyID(spki []byte) ([]byte, error) { return certificate.KeyID(spki) }

// signCA signs the certificate, parses it again, verifies it against its parent, and stores it in rec.
func (s *Authorities) signCA(rec *clusterv1.IssuerRecord, tmpl, parent *x509.Certificate, signing certificate.Signing,
	pub crypto.PublicKey) error {
	der, err := certificate.Create(tmpl, parent, pub, signing)
	if err != nil {
		return fault.Wrap(err, fault.From(err).Code, "sign-ca", "the certificate of %s could not be signed", rec.Name)
	}
	c, err := certificate.Parse(der)
	if err != nil {
		return err
	}
	above := parent
	if parent == tmpl {
		above = c
	}
	if err := cmp.Or(c.CheckSignatureFrom(above), verifySecondSignature(c.RawTBSCertificate, above)); err != nil || !c.IsCA ||
		!certificate.SameKey(c.PublicKey, pub) {
		return fault.New(fault.Internal, "sign-ca", "the certificate of %s came out wrong and is thrown away", rec.Name)
	}
	rec.Certificate, rec.NotBeforeMs, rec.NotAfterMs = der, c.NotBefore.UnixMilli(), c.NotAfter.UnixMilli()
	return nil
}
