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
	"github.com/cassandra-security-manager/csm/shared/algorithm"
	"github.com/cassandra-security-manager/csm/shared/certificate"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// CreateOptions of an authority.
type CreateOptions struct {
	DisplayName string
	// Algorithm of the root and the issuers, P-384 when empty.
	Algorithm algorithm.Key
	// Validity of the root, 15 years when zero.
	Validity time.Duration
	// KeyProtection says where every key of the authority must be, those that it gets later too; empty: anywhere.
	KeyProtection keyring.Protection
	// Signatures of the authority; empty: DefaultSignatures.
	Signatures Signatures
	// SecondKey is the root's post-quantum key, and makes the authority hybrid. The default is ML-DSA-65.
	SecondKey algorithm.Key
	// Levels of CAs that may stand below the root: 1 when zero, which are the issuing CAs.
	Levels int
	Actor  string
	Reason string
}

// Genesis makes the system authority: a self-signed P-384 CA of 15 years for the trust domain "<systemID>.csm". Again with the
// same id it returns the one there is.
func (s *Authorities) Genesis(ctx context.Context, systemID, actor string) (*Authority, error) {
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
		CreateOptions{DisplayName: "System", Signatures: ClassicalSignatures, Actor: actor, Reason: "genesis"})
}

// CreateRoot makes a tenant's authority with its self-signed root. The root signs issuing CAs and nothing else.
func (s *Authorities) CreateRoot(ctx context.Context, tenant, id string, o CreateOptions) (*Authority, error) {
	if err := s.CheckCreate(ctx, tenant, id, o.Algorithm); err != nil {
		return nil, err
	}
	if err := s.CheckSecondKey(ctx, o); err != nil {
		return nil, err
	}
	name := resource.Authority(tenant, id)
	subject := pkix.Name{CommonName: id + " root", OrganizationalUnit: []string{tenant},
		Organization: []string{"Cassandra Security Manager"}}
	return s.createRoot(ctx, name, tenant, "", subject, o)
}

// CheckCreate says what CreateRoot, and CreateIssuer for each of these regions after it, would refuse.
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
	if _, err := s.algorithm(alg); err != nil {
		return err
	}
	name := resource.Authority(tenant, id)
	if _, err := s.Get(ctx, name); err == nil {
		return exists(name)
	} else if !fault.Is(err, fault.NotFound) {
		return err
	}
	return nil
}

func exists(name string) error {
	return fault.New(fault.Conflict, "authority-exists", "there is an authority %s", name).Do("take another id, or use this one")
}

func (s *Authorities) createRoot(ctx context.Context, name, tenant, td string, subject pkix.Name, o CreateOptions) (*Authority, error) {
	alg, err := s.algorithm(o.Algorithm)
	if err != nil {
		return nil, err
	}
	if o.Validity == 0 {
		o.Validity = RootValidity
	}
	issuer := resource.Issuer(name, "root")
	key := newKey{issuer, alg, o.KeyProtection, "", o.Actor}
	rec, pub, err := s.newKey(ctx, key)
	if err != nil {
		return nil, err
	}
	tmpl, err := s.caTemplate(subject, pub, o.Validity)
	if err != nil {
		return nil, err
	}
	if td != "" {
		systemRoot(tmpl, td)
	} else {
		tmpl.MaxPathLen = max(o.Levels, 1)
	}
	signatures, err := s.signatures(ctx, o)
	if err != nil {
		return nil, err
	}
	if signatures == HybridSignatures {
		named, err := s.newSecondKey(ctx, rec.Key, key, o.SecondKey)
		if err != nil {
			return nil, err
		}
		tmpl.ExtraExtensions = append(tmpl.ExtraExtensions, named)
	}
	signing, err := s.signing(ctx, &Issuer{Key: rec.Key, Certificate: &x509.Certificate{Extensions: tmpl.ExtraExtensions}}, tmpl, o.Actor)
	if err != nil {
		return nil, err
	}
	if err := s.sign(rec, tmpl, tmpl, signing, pub); err != nil {
		return nil, err
	}
	rec.Kind, rec.Parent = string(Root), issuer
	err = s.propose(ctx, state.Proposal{Actor: o.Actor, Tenant: tenant, Reason: o.Reason, Command: &clusterv1.CreateAuthority{
		Name: name, Tenant: tenant, DisplayName: o.DisplayName, Algorithm: string(alg), Root: rec, TrustDomain: td,
		KeyProtection: string(o.KeyProtection)}})
	if err != nil {
		return nil, err
	}
	return s.Get(ctx, name)
}

// CheckIssuer says what CreateIssuer would refuse. It gives the authority with the root that would sign.
func (s *Authorities) CheckIssuer(ctx context.Context, authority, region string) (*Authority, *Issuer, error) {
	if err := resource.CheckID("region", region); err != nil {
		return nil, nil, err
	}
	if authority == SystemName {
		return nil, nil, fault.New(fault.Invalid, "system-issuer", "the system authority signs by its root")
	}
	a, err := s.Get(ctx, authority)
	if err != nil {
		return nil, nil, err
	}
	root := newestRoot(a)
	if root == nil {
		return nil, nil, fault.New(fault.Unavailable, "no-root", "%s has no active root", authority)
	}
	if strings.HasPrefix(root.Key, externalKey) {
		return nil, nil, fault.New(fault.Refused, "external-root", "the root of %s is not here", authority).
			Do("make a request with `csm ca csr %s --region %s`, have it signed, and install the chain", resource.Last(authority), region)
	}
	return a, root, nil
}

// CreateIssuer makes an issuing CA (path length 0, 3 years, never past its root) for a region of a tenant's authority. A
// second one in the same region takes over at once; the first stays active until it is retired.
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
	authority, n := a.Name, 1+a.issuing(region)
	name := resource.Issuer(authority, region+"-"+strconv.Itoa(n))
	key := newKey{name, below(a.Algorithm), a.KeyProtection, region, actor}
	rec, pub, err := s.newKey(ctx, key)
	if err != nil {
		return nil, err
	}
	validity := min(IssuerValidity, root.Certificate.NotAfter.Sub(s.clock.Now()))
	tmpl, err := s.caTemplate(subject(authority, a.Tenant, region, n), pub, validity)
	if err != nil {
		return nil, err
	}
	tmpl.MaxPathLen, tmpl.MaxPathLenZero = 0, true
	root.Point(tmpl)
	if root.Signatures() == HybridSignatures {
		named, err := s.newSecondKey(ctx, rec.Key, key, second)
		if err != nil {
			return nil, err
		}
		tmpl.ExtraExtensions = append(tmpl.ExtraExtensions, named)
	}
	signing, err := s.signing(ctx, root, tmpl, actor)
	if err != nil {
		return nil, err
	}
	if err := s.sign(rec, tmpl, root.Certificate, signing, pub); err != nil {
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
	return a.created(name, region, res)
}

// created finds the issuing CA that a command made. A repeated command made it the first time, perhaps under another name.
func (a *Authority) created(name, region string, by state.Result) (*Issuer, error) {
	for _, i := range a.Issuers {
		if by.Repeated && i.Kind == Issuing && i.Region == region && i.CreateTime.Equal(by.Time) {
			name = i.Name
		}
	}
	if i := a.issuer(name); i != nil {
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

// SetState activates or retires an issuer. Certificates that it signed stay valid, and its lists go on.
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
	if err := s.announce(ctx, p); err != nil {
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

func (s *Authorities) algorithm(k algorithm.Key) (algorithm.Key, error) {
	if k == algorithm.P256 && !s.options.AllowBenchmark {
		return "", fault.New(fault.Invalid, "weak-key", "P-256 is for benchmarks only").
			Do("leave the algorithm out: %s is the default", algorithm.Default)
	}
	parsed, err := algorithm.Parse(string(k))
	if err == nil && parsed != algorithm.P256 && !slices.Contains(algorithm.All(), parsed) {
		return "", fault.New(fault.Invalid, "unknown-algorithm", "CSM makes no %s keys: one can take minutes", parsed).
			Do("use one of %v, or make the CA elsewhere and take it over with `csm ca import`", algorithm.All())
	}
	return parsed, err
}

// below returns the key type for CAs under a given one. It limits RSA sizes, because an imported CA may have a key size
// that takes minutes to generate.
func below(k algorithm.Key) algorithm.Key {
	if k == algorithm.RSA6144 || k == algorithm.RSA8192 {
		return algorithm.RSA4096
	}
	return k
}

// newKey is what a key of an issuer is to be.
type newKey struct {
	issuer     string
	algorithm  algorithm.Key
	protection keyring.Protection
	// region near which the key is to be held; empty: here.
	region, actor string
}

// newKey generates an issuer's key under a unique name. A later failure leaves an unused key behind.
func (s *Authorities) newKey(ctx context.Context, k newKey) (*clusterv1.IssuerRecord, crypto.PublicKey, error) {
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

func (s *Authorities) createKey(ctx context.Context, name string, k newKey) (keyring.KeyInfo, error) {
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
	now := s.clock.Now().UTC().Truncate(time.Second)
	return &x509.Certificate{SerialNumber: serial, Subject: subject, NotBefore: now.Add(-Backdate), NotAfter: now.Add(validity),
		KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign, BasicConstraintsValid: true, IsCA: true, SubjectKeyId: ski}, nil
}

// KeyID is the subject key identifier: the leftmost 160 bits of the SHA-256 of the public key's bit string (RFC 7093, 2(1)).
// spki is the SubjectPublicKeyInfo in DER.
func KeyID(spki []byte) ([]byte, error) { return certificate.KeyID(spki) }

// sign makes the certificate, reads it back, verifies it under its parent and puts it into the record.
func (s *Authorities) sign(rec *clusterv1.IssuerRecord, tmpl, parent *x509.Certificate, signing certificate.Signing,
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
	if err := cmp.Or(c.CheckSignatureFrom(above), checkSecond(c.RawTBSCertificate, above)); err != nil || !c.IsCA ||
		!certificate.SameKey(c.PublicKey, pub) {
		return fault.New(fault.Internal, "sign-ca", "the certificate of %s came out wrong and is thrown away", rec.Name)
	}
	rec.Certificate, rec.NotBeforeMs, rec.NotAfterMs = der, c.NotBefore.UnixMilli(), c.NotAfter.UnixMilli()
	return nil
}
