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
	"github.com/cassandra-security-manager/csm/shared/keystore"
)

// A hybrid authority signs everything twice: with the issuer's classical key, which every TLS stack verifies, and with
// a post-quantum key (package certificate, alternative.go). Its issuers name that second key in their certificates.
// Only OCSP signers, and leaves whose template says so, lack the second signature.

// From schema Hybrid on, issuers may have a second key. An older controller would sign without it.
const Hybrid = 310

// schemaSecondKeyChoice is the alteration from which on a root's second key may be ML-DSA-87.
const schemaSecondKeyChoice = 1011

// second is the default algorithm of second keys: of the category of P-384 or above, and small enough for links between Cassandra nodes.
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

// Second returns the post-quantum key of an issuer; nil for a classical one.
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
	// The second key signs first, so that recording the first key's use commits both records.
	return certificate.Signing{Key: keyring.Recorded(ctx, keyring.SignerFor(key, p)), Alternative: keyring.SignerFor(other, p)}, err
}

// newSecondKey makes the second key of a new issuer. It gives the extension that names it. alg may be empty.
func (s *Authorities) newSecondKey(ctx context.Context, first string, k newKey, alg algorithm.Key) (pkix.Extension, error) {
	if err := s.needHybrid(ctx); err != nil {
		return pkix.Extension{}, err
	}
	k.algorithm = cmp.Or(alg, second)
	info, err := s.createKey(ctx, secondKey(first), k)
	if err != nil && k.protection != "" {
		err = fault.Wrap(err, fault.From(err).Code, "second-key", "the post-quantum key was not made").
			Do("see the error, or create the authority with `--signatures classical`")
	}
	if err != nil {
		return pkix.Extension{}, err
	}
	return certificate.AlternativeKeyExtension(info.Public)
}

// CheckSecondKey refuses a choice of a new root's second key that cannot work.
//
// A node sends its leaf and the issuing CA, but not the root. With ML-DSA-87 in the root, that chain fits into
// keystore.MaxSentChain if the issuing CA keeps ML-DSA-65 and the classical keys are not RSA.
func (s *Authorities) CheckSecondKey(ctx context.Context, o CreateOptions) error {
	if o.SecondKey == "" {
		return nil
	}
	if o.SecondKey != second && o.SecondKey != algorithm.MLDSA87 {
		return fault.New(fault.Invalid, "bad-second-key", "%.40q cannot be a second key", o.SecondKey).
			Do("use %s or %s", second, algorithm.MLDSA87)
	}
	if o.Signatures == ClassicalSignatures {
		return fault.New(fault.Invalid, "bad-second-key", "a classical authority has no second key").Do("leave one of the two out")
	}
	if o.SecondKey == second {
		return nil
	}
	if alg, _ := s.algorithm(o.Algorithm); alg == algorithm.RSA4096 {
		return fault.New(fault.Refused, "chain-too-large", "with %s and %s, a node's chain would exceed %d bytes", alg, o.SecondKey,
			keystore.MaxSentChain).Do("use P-384 or P-521, or keep %s", second)
	}
	return s.need(ctx, schemaSecondKeyChoice, state.NotUpgraded("a root can use %s when the upgrade is finalized", o.SecondKey))
}

// signatures of a new authority: those that were asked for, else the default. While a controller of an older release
// runs that is classical.
func (s *Authorities) signatures(ctx context.Context, o CreateOptions) (Signatures, error) {
	if o.SecondKey != "" {
		return HybridSignatures, nil
	}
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
	return s.need(ctx, Hybrid,
		state.NotUpgraded("hybrid authorities can be created when the upgrade is finalized").
			Do(state.NotFinalized+"; or create the authority with `--signatures classical`"))
}

// need returns the refusal while a change of the schema is not in force.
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
		return fault.New(fault.Invalid, "second-key", "%s names a post-quantum key that was not requested here",
			certificate.Subject(p.chain[0])).
			Do("make a request with `csm ca csr --signatures hybrid`, and configure the CA to copy its extension 2.5.29.72")
	}
	return nil
}
