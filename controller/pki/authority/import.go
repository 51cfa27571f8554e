package authority

import (
	"context"
	"crypto"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// importedKey is the prefix of the last segment in the name of an imported key.
const importedKey = "imported-"

// Imported reports whether the issuer's key was imported, so that it may have signed outside CSM.
func (i *Issuer) Imported() bool { return strings.HasPrefix(resource.Last(i.Key), importedKey) }

// FromOutside reports whether a new issuer is an external CA, or has an imported key.
func FromOutside(r *clusterv1.IssuerRecord) bool {
	i := Issuer{Key: r.GetKey()}
	return i.External() || i.Imported()
}

// Import describes an existing CA to take over.
type Import struct {
	// Key is a key in memory, or a key in an HSM that FindKey returned.
	Key crypto.Signer
	// Chain holds the CA's certificate and those above it, in any order.
	Chain []*x509.Certificate
	// Region is the region that the CA signs for. For a root, an issuing CA is created in this region, unless it is empty.
	Region string
	// Revoked is the CA's last revocation list, which its next lists continue. If it is nil, they start empty.
	Revoked *x509.RevocationList
	Actor   string
	Reason  string
}

// String hides the key when an Import is printed.
func (Import) String() string { return "a CA with its key" }

// GoString is like String.
func (i Import) GoString() string { return i.String() }

// CheckImport is a dry run of Import.
func (s *Authorities) CheckImport(ctx context.Context, name string, in Import) error {
	_, err := s.planImport(ctx, name, in)
	return err
}

// Import stores a CA's key in the keyring and creates an authority for it. Importing the same CA again completes an
// interrupted import and changes nothing else.
func (s *Authorities) Import(ctx context.Context, name string, in Import) (*Issuer, error) {
	p, err := s.planImport(ctx, name, in)
	if err != nil {
		return nil, err
	}
	p.reason = in.Reason
	if !p.present {
		sum := certificate.Fingerprint(p.chain[0].Raw)
		p.key.Name = p.issuer + "/keys/" + importedKey + hex.EncodeToString(sum[:4])
		// The name identifies the certificate, so the key exists already after an interrupted import.
		if _, err := s.keys.ImportKey(ctx, p.key.Name, in.Key, in.Actor); err != nil && !fault.HasReason(err, "key-exists") {
			return nil, err
		}
		if p.key.Algorithm, err = algorithm.OfPublic(in.Key.Public()); err != nil {
			return nil, err
		}
	}
	if in.Revoked != nil { // this must precede the CA's first list in CSM
		if err := s.inheritRevocations(ctx, p, in); err != nil {
			return nil, err
		}
	}
	if len(p.chain) > 1 {
		return s.applyInstall(ctx, p, in.Actor)
	}
	if !p.present {
		if err := s.importRoot(ctx, p, in.Actor); err != nil {
			return nil, err
		}
	}
	a, err := s.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	if in.Region == "" || a.countIssuing(in.Region) > 0 {
		return a.findIssuer(p.issuer), nil
	}
	return s.CreateIssuer(ctx, name, in.Region, in.Actor)
}

// inheritRevocations takes over the number and the entries of the CA's last list.
func (s *Authorities) inheritRevocations(ctx context.Context, p *installation, in Import) error {
	entry := state.Proposal{Actor: in.Actor, Tenant: resource.Segment(p.authority, "tenants"), Reason: "revocations of an imported CA"}
	if needsFloor(in.Revoked) {
		entry.Command = &clusterv1.RaiseCRLNumber{Issuer: p.issuer, Number: in.Revoked.Number.Bytes()}
		if _, err := s.log.Propose(ctx, entry); err != nil {
			return err
		}
	}
	return ledger.Inherit(ctx, s.log, p.issuer, p.chain[0], in.Revoked, entry)
}

func (s *Authorities) importRoot(ctx context.Context, p *installation, actor string) error {
	rec := s.newIssuerRecord(p.issuer, p.key.Name, p.chain[0], Root, p.issuer)
	rec.BaseUrls, rec.CrlShards = s.baseURLs(ctx), uint32(s.options.CRLShards)
	tenant := resource.Segment(p.authority, "tenants")
	return s.propose(ctx, state.Proposal{Actor: actor, Tenant: tenant, Reason: p.reason,
		Command: &clusterv1.CreateAuthority{Name: p.authority, Tenant: tenant, Algorithm: string(p.key.Algorithm), Root: rec,
			KeyProtection: string(p.key.Protection())}})
}

// planImport decides everything before anything is written.
func (s *Authorities) planImport(ctx context.Context, name string, in Import) (*installation, error) {
	if err := checkName(name); err != nil {
		return nil, err
	}
	if err := s.refusePinned(ctx, name); err != nil {
		return nil, err
	}
	if in.Region != "" {
		if err := resource.CheckID("region", in.Region); err != nil {
			return nil, err
		}
	}
	chain, err := certificate.Order(in.Chain)
	if err != nil {
		return nil, err
	}
	own := slices.IndexFunc(chain, func(c *x509.Certificate) bool { return certificate.SameKey(certificate.KeyOf(c), in.Key.Public()) })
	if own < 0 {
		return nil, fault.New(fault.Invalid, "key-mismatch", "the key belongs to none of the certificates").
			Do("give the private key of the CA and its own certificate")
	}
	chain = withoutInnerRoots(chain[own:]) // drop certificates that the CA itself signed
	if err := s.checkImported(chain, in.Key.Public()); err != nil {
		return nil, err
	}
	if err := checkRevoked(chain[0], in.Revoked); err != nil {
		return nil, err
	}
	a, err := s.Get(ctx, name)
	if fault.Is(err, fault.NotFound) {
		a = &Authority{Name: name}
	} else if err != nil {
		return nil, err
	}
	p := &installation{authority: name, chain: chain, region: in.Region, issuer: resource.Issuer(name, "root")}
	p.key.Kind = keyring.KindOf(in.Key)
	if len(chain) > 1 {
		if in.Region == "" {
			return nil, fault.New(fault.Invalid, "no-region", "an issuing CA signs for a region").Do("name it with --region")
		}
		p.issuer = resource.Issuer(name, fmt.Sprintf("%s-%d", in.Region, 1+a.countIssuing(in.Region)))
	}
	if err := a.checkAcceptsImport(p); err != nil || p.present || len(chain) == 1 {
		return p, err
	}
	return p, s.checkNewKey(ctx, p)
}

// checkNewKey refuses an issuing CA whose key another issuing CA has. Apply would refuse it too, but only after its key and its
// revocations were stored.
func (s *Authorities) checkNewKey(ctx context.Context, p *installation) error {
	other, err := s.ByPublicID(ctx, s.newIssuerRecord(p.issuer, "", p.chain[0], Issuing, "").PublicId)
	switch {
	case fault.Is(err, fault.NotFound):
		return nil
	case err != nil:
		return err
	case other.Authority == p.authority:
		return fault.New(fault.Conflict, "issuer-exists", "%s has this key already, with another certificate", other.Name).
			Do("install the renewed certificate with `csm ca install %s --chain FILE`", resource.Last(p.authority))
	}
	return fault.New(fault.Conflict, "issuer-exists", "another authority has an issuing CA with this key").Do("use that authority")
}

// checkAcceptsImport checks that an authority, new or existing, can hold an imported CA. If it already has the CA, it
// marks p as present.
func (a *Authority) checkAcceptsImport(p *installation) error {
	switch known := a.withCertificate(p.chain[0]); {
	case known != nil && known.External():
		return fault.New(fault.Conflict, "issuer-exists", "%s has this CA already, without its key", a.Name).
			Do("import it as an authority of its own")
	case known != nil:
		p.issuer, p.present = known.Name, true
	case len(a.Issuers) > 0 && len(p.chain) == 1:
		return errAuthorityExists(a.Name)
	case len(a.Issuers) > 0 && a.withCertificate(p.chain[len(p.chain)-1]) == nil:
		return fault.New(fault.Refused, "another-root", "%s is anchored in another root", a.Name).
			Do("import the CA as an authority of its own")
	case a.KeyProtection != "" && a.KeyProtection != p.key.Protection():
		return fault.New(fault.Refused, "key-protection",
			"%s uses only keys with the protection %s, and an imported key was outside", a.Name, string(a.KeyProtection)).
			Do("import the CA as an authority of its own, or make a new issuing CA with `csm ca csr`")
	}
	return nil
}

// checkRevoked refuses a list that ca did not sign, a delta list, and one that CSM cannot continue.
func checkRevoked(ca *x509.Certificate, list *x509.RevocationList) error {
	if list == nil {
		return nil
	}
	if err := list.CheckSignatureFrom(ca); err != nil {
		return fault.Wrap(err, fault.Invalid, "bad-crl", "the revocation list is not signed by %s", certificate.Subject(ca)).
			Do("give the newest list of this very CA")
	}
	for _, e := range list.Extensions {
		if e.Id.Equal(OIDDeltaIndicator) {
			return fault.New(fault.Invalid, "bad-crl", "this is a delta revocation list, which lacks older revocations").
				Do("give the complete list")
		}
	}
	return checkListNumber(list)
}

// checkImported applies the rules for externally signed CAs to an imported CA, including an imported root.
func (s *Authorities) checkImported(chain []*x509.Certificate, key crypto.PublicKey) error {
	c, now := chain[0], s.clock.Now()
	err := algorithm.CheckFloor(key)
	if err != nil {
		err = fault.New(fault.Refused, "weak-key", "the key of %s is %s, and CSM does not sign with such keys",
			certificate.Subject(c), algorithm.Name(key))
	} else if len(chain) > 1 || !certificate.SelfSigned(c) {
		err = CheckInstalled(chain, now)
	} else {
		err = checkImportedRoot(c, checkCA(c, true, now))
	}
	if fault.HasReason(err, "weak-key") || fault.HasReason(err, "weak-signature") {
		return fault.From(err).Do("trust it for now with `csm cluster trust add-anchor`, and move the cluster to a stronger CA with " +
			"`csm rotation plan --to NEW`")
	}
	return err
}

// checkImportedRoot checks what a root needs to sign in CSM. anchor is the result of checking it as a trust anchor, and
// takes precedence.
func checkImportedRoot(c *x509.Certificate, anchor error) error {
	const signs = x509.KeyUsageCertSign | x509.KeyUsageCRLSign
	const other = "trust the CA with `csm cluster trust add-anchor`, and move the ring to a new authority: `csm rotation plan --to NEW`"
	switch {
	case anchor != nil:
		return anchor
	case c.Version < 3 || len(c.SubjectKeyId) == 0:
		return errBadChain("no-key-id", "%s has no subject key identifier, and no revocation list can be made without one",
			certificate.Subject(c)).Do(other)
	case c.KeyUsage != 0 && c.KeyUsage&signs != signs: // no keyUsage allows all
		return errBadChain("not-a-ca", "%s may not sign certificates and revocation lists", certificate.Subject(c)).Do(other)
	case c.MaxPathLen == 0 && c.MaxPathLenZero:
		return errBadChain("path-length", "%s allows no CA below it, and a root of CSM signs issuing CAs only",
			certificate.Subject(c)).Do(other)
	}
	return nil
}
