package authority

import (
	"context"
	"crypto"
	"crypto/sha512"
	"crypto/x509"
	"crypto/x509/pkix"
	"net/url"
	"strconv"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// systemSubject returns the subject of a system's n-th root. Two roots never share a name, because relying parties
// identify CAs by it.
func systemSubject(systemID string, n int) pkix.Name {
	cn := "CSM system CA " + systemID
	if n > 1 {
		cn += " " + strconv.Itoa(n)
	}
	return pkix.Name{CommonName: cn, Organization: []string{"Cassandra Security Manager"}}
}

// configureSystemRoot adds the trust domain to the template of a system root. Path length 1 lets it cross-certify its
// successor.
func configureSystemRoot(tmpl *x509.Certificate, trustDomain string) {
	tmpl.MaxPathLen = 1
	tmpl.URIs = []*url.URL{{Scheme: "spiffe", Host: trustDomain}}
}

// Succession is a new root with the two cross-certificates between it and the old one (RFC 4210, 4.4).
type Succession struct {
	Root *clusterv1.IssuerRecord
	// NewWithOld certifies the new root's name and key with the old root. OldWithNew is the reverse.
	// Both are empty if the old key is lost.
	NewWithOld, OldWithNew []byte
}

// SuccessionOptions says how to make the next root of the system authority.
type SuccessionOptions struct {
	// KeyProtection is empty for a key that is sealed in the state.
	KeyProtection keyring.Protection
	// KeyLost leaves out the cross-certificates. csm would take old-with-new alone for a rollback, and move its pin back.
	KeyLost bool
}

// Holder returns what holds the issuer's classical key, or "" if that is not an HSM or Vault.
func (i *Issuer) Holder() keyring.Protection {
	if len(i.Places) == 0 {
		return ""
	}
	return i.Places[0].Holder
}

// KeyNames returns the names that the issuer's key and a second key have in the keyring.
func (i *Issuer) KeyNames() []string { return []string{i.Key, secondKeyName(i.Key)} }

// Succeed creates the next root of the system authority. It stores only the key. A command of package systemca
// records the rest.
func (s *Authorities) Succeed(ctx context.Context, o SuccessionOptions, actor string) (*Succession, error) {
	a, err := s.Get(ctx, SystemName)
	if err != nil {
		return nil, err
	}
	old := newestRoot(a)
	if old == nil {
		return nil, fault.New(fault.Unavailable, "no-root", "the system authority has no active root")
	}
	if !o.KeyLost { // first, so that a failure leaves no unused key in a token
		if err := s.CheckSystemKey(ctx, old, actor); err != nil {
			return nil, err
		}
	}
	n := 1 + len(a.Issuers)
	rec, pub, err := s.generateKey(ctx, keySpec{issuer: resource.Issuer(SystemName, "root-"+strconv.Itoa(n)),
		algorithm: a.Algorithm, protection: o.KeyProtection, actor: actor})
	if err != nil {
		return nil, err
	}
	rec.Kind, rec.Parent = string(Root), rec.Name
	tmpl, err := s.caTemplate(systemSubject(a.TrustDomain[:len(a.TrustDomain)-len(".csm")], n), pub, RootValidity)
	if err != nil {
		return nil, err
	}
	configureSystemRoot(tmpl, a.TrustDomain)
	if s.clock.Until(old.Certificate.NotAfter) <= RootNotice {
		// The clock alone starts this rotation. If it is wrong by years, the new root must be valid once it is corrected.
		tmpl.NotBefore = old.CreateTime.Truncate(time.Second)
	}
	next, err := s.keys.Signer(ctx, rec.Key)
	if err != nil {
		return nil, err
	}
	self := keyring.Recorded(ctx, keyring.SignerFor(next, keyring.CertificatePurpose(actor, tmpl)))
	if err := s.signCA(rec, tmpl, tmpl, certificate.Signing{Key: self}, pub); err != nil {
		return nil, err
	}
	now, err := certificate.Parse(rec.Certificate)
	if err != nil {
		return nil, err
	}
	out := &Succession{Root: rec}
	if o.KeyLost {
		return out, nil
	}
	before, err := s.keys.Signer(ctx, old.Key)
	if err != nil {
		return nil, err
	}
	if out.NewWithOld, err = s.crossSign(ctx, now, old.Certificate, before, actor); err == nil {
		out.OldWithNew, err = s.crossSign(ctx, old.Certificate, now, next, actor)
	}
	return out, err
}

// CheckSystemKey lets a system root that an HSM or Vault holds sign a fixed text. The holder verifies the signature.
func (s *Authorities) CheckSystemKey(ctx context.Context, root *Issuer, actor string) error {
	if root.Holder() == "" {
		return nil
	}

	if err := s.signTestText(ctx, root, actor); err != nil {
		return fault.Wrap(err, fault.Unavailable, "system-key-out", "the key of the system CA does not sign").
			Do("bring its HSM or Vault back; if the key is lost for good, see docs/runbooks/system-key-lost.md")
	}
	return nil
}

// CheckKey lets an issuer's classical key sign a fixed text.
func (s *Authorities) CheckKey(ctx context.Context, i *Issuer) error {
	return s.signTestText(ctx, i, systemActor)
}

func (s *Authorities) signTestText(ctx context.Context, i *Issuer, actor string) error {
	signer, err := s.keys.Signer(ctx, i.Key)
	if err != nil {
		return err
	}

	digest := sha512.Sum384([]byte("csm tests the key of a CA"))
	_, err = keyring.SignerFor(signer, keyring.Purpose{Actor: actor, Object: keyring.TestText}).Sign(s.rand, digest[:], crypto.SHA384)
	return err
}

// crossSign certifies the name and key of one root with another. The result is valid only while both roots are.
func (s *Authorities) crossSign(ctx context.Context, subject, issuer *x509.Certificate, key keyring.Signer, actor string) ([]byte, error) {
	serial, err := certificate.Serial(s.rand)
	if err != nil {
		return nil, err
	}
	tmpl := &x509.Certificate{SerialNumber: serial, RawSubject: subject.RawSubject, NotBefore: subject.NotBefore,
		NotAfter: subject.NotAfter, KeyUsage: subject.KeyUsage,
		BasicConstraintsValid: true, IsCA: true, MaxPathLenZero: true, SubjectKeyId: subject.SubjectKeyId,
		AuthorityKeyId: issuer.SubjectKeyId, URIs: subject.URIs}
	if issuer.NotBefore.After(tmpl.NotBefore) {
		tmpl.NotBefore = issuer.NotBefore
	}
	if issuer.NotAfter.Before(tmpl.NotAfter) {
		tmpl.NotAfter = issuer.NotAfter
	}
	signer := keyring.Recorded(ctx, keyring.SignerFor(key, keyring.CertificatePurpose(actor, tmpl)))
	if tmpl.SignatureAlgorithm, err = algorithm.Signature(signer.Public()); err != nil {
		return nil, err
	}
	der, err := x509.CreateCertificate(s.rand, tmpl, issuer, subject.PublicKey, signer)
	if err != nil {
		return nil, fault.Wrap(err, fault.From(err).Code, "sign-ca", "the cross-certificate of %s could not be signed", subject.Subject)
	}
	return der, CheckCross(der, subject, issuer)
}

// CheckCross returns an error unless der certifies the name and key of subject and is signed by issuer.
func CheckCross(der []byte, subject, issuer *x509.Certificate) error {
	bad := func(why string) error {
		return fault.New(fault.Invalid, "bad-cross-certificate", "the cross-certificate of %s by %s is none: %s",
			subject.Subject, issuer.Subject, why)
	}
	c, err := certificate.Parse(der)
	switch {
	case err != nil:
		return bad(err.Error())
	case string(c.RawSubject) != string(subject.RawSubject) || !certificate.SameKey(c.PublicKey, subject.PublicKey):
		return bad("another name or key")
	case !c.IsCA || c.NotAfter.After(issuer.NotAfter):
		return bad("it may not sign, or outlives who signed it")
	case issuer.MaxPathLenZero:
		return bad("a path length of 0 allows no CA below this one")
	}
	if err := c.CheckSignatureFrom(issuer); err != nil {
		return bad(err.Error())
	}
	return nil
}

// errOnlyByRotation refuses a change that only a rotation may make.
func errOnlyByRotation() error {
	return fault.New(fault.Refused, "system-root",
		"which roots of the system authority are trusted, and which one signs, changes by a rotation only").
		Do("see `csm rotation plan --system`")
}

// AddSystemRoot records a root of the system authority that is trusted but does not sign yet. Package systemca calls it
// in Apply.
func AddSystemRoot(a *state.Apply, i *clusterv1.IssuerRecord) error {
	sys, err := InState(a.Context(), a.Querier(), SystemName)
	if err != nil {
		return err
	}
	if err := checkRoot(i); err != nil {
		return err
	}
	a.Touch(state.Updated, SystemName)
	return insertIssuer(a, SystemName, sys.Tenant, string(sys.Algorithm), i, Trusted)
}

func checkRoot(i *clusterv1.IssuerRecord) error {
	c, err := certificate.Parse(i.GetCertificate())
	if err != nil {
		return err
	}
	if err := c.CheckSignatureFrom(c); err != nil || !c.IsCA || i.Kind != string(Root) || i.Parent != i.Name ||
		resource.Parent(i.Name) != SystemName {
		return fault.New(fault.Invalid, "bad-root", "%.100s is not a root of the system authority", i.GetName())
	}
	return nil
}

// SetSystemRoot sets whether a root of the system authority signs, is only trusted, or neither. Package systemca calls
// it in Apply.
func SetSystemRoot(a *state.Apply, issuer string, to State) error {
	a.Touch(state.Updated, SystemName)
	return setState(a, issuer, to)
}
