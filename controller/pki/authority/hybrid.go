package authority

import (
	"cmp"
	"context"
	"crypto/fips140"
	"crypto/x509"
	"crypto/x509/pkix"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/algorithm"
	"github.com/cassandra-security-manager/csm/shared/certificate"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// A hybrid authority signs everything twice: with the classical key of its issuer, which every TLS stack verifies, and with a post-quantum
// key beside it, for who looks (package certificate, alternative.go). Its issuers name that second key in their certificates, and sign
// nothing without it but the certificates of their OCSP signers and leaves whose template leaves it out.

// Hybrid is the change of the schema since which issuers may have a second key: a controller of an older release would sign without it.
const Hybrid = 310

// second is the algorithm of second keys: of the category of P-384 or above, and small enough for links between Cassandra nodes.
const second = algorithm.MLDSA65

// Signatures says how an authority signs.
type Signatures string

// The kinds of signatures.
const (
	HybridSignatures    Signatures = "hybrid"
	ClassicalSignatures Signatures = "classical"
)

// DefaultSignatures of new authorities whose keys have this protection. Vault encrypts second keys, which its policy must permit.
func DefaultSignatures(p keyring.Protection) Signatures {
	if fips140.Enabled() || p == keyring.Vault {
		return ClassicalSignatures
	}
	return HybridSignatures
}

// Signatures of what this issuer signs.
func (i *Issuer) Signatures() Signatures {
	if key, err := certificate.AlternativeKey(i.Certificate); key == nil && err == nil {
		return ClassicalSignatures
	}
	return HybridSignatures
}

// Signatures of the authority are those of its newest root.
func (a *Authority) Signatures() Signatures {
	if root := newestRoot(a); root != nil {
		return root.Signatures()
	}
	return ClassicalSignatures
}

// secondKey is the name of the second key beside the key of an issuer.
func secondKey(key string) string { return key + "/second" }

// Second gives the post-quantum key of an issuer; nil for a classical one.
func (s *Authorities) Second(ctx context.Context, i *Issuer) (keyring.Signer, error) {
	if i.Signatures() == ClassicalSignatures {
		return nil, nil
	}
	return s.keys.Signer(ctx, secondKey(i.Key))
}

// signing are the keys of an issuer, for signing one certificate. An HSM or Vault has its use recorded before it answers.
func (s *Authorities) signing(ctx context.Context, i *Issuer, tmpl *x509.Certificate, actor string) (certificate.Signing, error) {
	key, err := s.keys.Signer(ctx, i.Key)
	if err != nil {
		return certificate.Signing{}, err
	}
	other, err := s.Second(ctx, i)
	p := keyring.CertificatePurpose(actor, tmpl)
	// The second key signs first, so the record of the first one takes both along.
	return certificate.Signing{Key: keyring.Recorded(ctx, keyring.For(key, p)), Alternative: keyring.For(other, p)}, err
}

// newSecondKey makes the second key of a new issuer. It gives the extension that names it.
func (s *Authorities) newSecondKey(ctx context.Context, first string, k newKey) (pkix.Extension, error) {
	if err := s.needHybrid(ctx); err != nil {
		return pkix.Extension{}, err
	}
	k.algorithm = second
	info, err := s.createKey(ctx, secondKey(first), k)
	if err != nil && k.protection != "" {
		err = fault.Wrap(err, fault.From(err).Code, "second-key", "the post-quantum key was not made").Do("see the error, or create the authority with `--signatures classical`")
	}
	if err != nil {
		return pkix.Extension{}, err
	}
	return certificate.AlternativeKeyExtension(info.Public)
}

// signatures of a new authority: those that were asked for, else the default. While a controller of an older release runs that is classical.
func (s *Authorities) signatures(ctx context.Context, o CreateOptions) (Signatures, error) {
	if o.Signatures != "" || DefaultSignatures(o.KeyProtection) == ClassicalSignatures {
		return cmp.Or(o.Signatures, ClassicalSignatures), nil
	}
	known, err := s.inForce(ctx, Hybrid)
	if err != nil || !known {
		return ClassicalSignatures, err
	}
	return HybridSignatures, nil
}

func (s *Authorities) inForce(ctx context.Context, number int) (known bool, err error) {
	err = s.store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		known, err = state.InForce(ctx, q, number)
		return err
	})
	return known, err
}

// needHybrid refuses until controllers of an older release cannot come back.
func (s *Authorities) needHybrid(ctx context.Context) error {
	return s.need(ctx, Hybrid, fault.New(fault.Unavailable, "upgrade-unfinished", "hybrid authorities can be created when the upgrade is finalized").
		Do(state.NotFinalized+"; or create the authority with `--signatures classical`"))
}

// need gives the refusal while a change of the schema is not in force.
func (s *Authorities) need(ctx context.Context, number int, refusal error) error {
	known, err := s.inForce(ctx, number)
	if err == nil && !known {
		err = refusal
	}
	return err
}

// checkSecond verifies the second signature of a new CA certificate or list, where its issuer has a second key.
func checkSecond(signed []byte, above *x509.Certificate) error {
	if key, err := certificate.AlternativeKey(above); err != nil || key == nil {
		return err
	}
	return certificate.CheckAlternative(signed, above)
}

// checkSecondKey refuses to install an issuing CA whose certificate names a second key that is not here.
func (s *Authorities) checkSecondKey(ctx context.Context, p *installation) error {
	named, err := certificate.AlternativeKey(p.chain[0])
	if err != nil || named == nil {
		return err
	}
	first := p.key.Name
	if p.renews != nil {
		first = p.renews.Key
	}
	key, err := s.keys.Signer(ctx, secondKey(first))
	if err != nil && !fault.Is(err, fault.NotFound) {
		return err
	}
	if err != nil || !certificate.SameKey(key.Public(), named) {
		return fault.New(fault.Invalid, "second-key", "%s names a post-quantum key that was not requested here", certificate.Subject(p.chain[0])).
			Do("make a request with `csm ca csr --signatures hybrid`, and configure the CA to copy its extension 2.5.29.72")
	}
	return nil
}
