package authority

import (
	"cmp"
	"context"
	"crypto/fips140"
	"crypto/x509"
	"crypto/x509/pkix"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// A hybrid authority signs everything twice: with the issuer's classical key, which every TLS stack verifies, and with
// a post-quantum key (package certificate, alternative.go). Its issuers name that second key in their certificates.
// Only OCSP signers, and leaves whose template says so, lack the second signature.

// defaultSecondKey is the default algorithm of second keys. It is at least as strong as P-384, and small enough for
// links between Cassandra nodes.
const defaultSecondKey = algorithm.MLDSA65

// Signatures says how an authority signs.
type Signatures string

// The kinds of signatures.
const (
	HybridSignatures    Signatures = "hybrid"
	ClassicalSignatures Signatures = "classical"
)

// DefaultSignatures returns the default for a new authority with this key protection. With Vault it is classical,
// because Vault's policy would have to permit encrypting second keys.
func DefaultSignatures(p keyring.Protection) Signatures {
	if fips140.Enabled() || p == keyring.Vault {
		return ClassicalSignatures
	}
	return HybridSignatures
}

// Signatures returns the kind of signatures that the issuer makes.
func (i *Issuer) Signatures() Signatures {
	if key, err := certificate.AlternativeKey(i.Certificate); key == nil && err == nil {
		return ClassicalSignatures
	}
	return HybridSignatures
}

// Signatures returns the kind of signatures that the authority's newest root makes.
func (a *Authority) Signatures() Signatures {
	if root := newestRoot(a); root != nil {
		return root.Signatures()
	}
	return ClassicalSignatures
}

// secondKeyName returns the name of the second key that belongs to an issuer's key.
func secondKeyName(key string) string { return key + "/second" }

// Second returns the post-quantum key of an issuer, or nil for a classical issuer.
func (s *Authorities) Second(ctx context.Context, i *Issuer) (keyring.Signer, error) {
	if i.Signatures() == ClassicalSignatures {
		return nil, nil
	}
	return s.keys.Signer(ctx, secondKeyName(i.Key))
}

// signingKeys returns an issuer's keys for signing one certificate. The use of a key in an HSM or Vault is recorded
// before its signature is returned.
func (s *Authorities) signingKeys(ctx context.Context, i *Issuer, tmpl *x509.Certificate, actor string) (certificate.Signing, error) {
	key, err := s.keys.Signer(ctx, i.Key)
	if err != nil {
		return certificate.Signing{}, err
	}
	other, err := s.Second(ctx, i)
	p := keyring.CertificatePurpose(actor, tmpl)
	// The second key signs first, so that recording the first key's use commits both records.
	return certificate.Signing{Key: keyring.Recorded(ctx, keyring.SignerFor(key, p)), Alternative: keyring.SignerFor(other, p)}, err
}

// newSecondKey generates the second key of a new issuer and returns the extension that names it. An empty alg selects
// the default.
func (s *Authorities) newSecondKey(ctx context.Context, first string, k keySpec, alg algorithm.Key) (pkix.Extension, error) {
	k.algorithm = cmp.Or(alg, defaultSecondKey)
	info, err := s.createKey(ctx, secondKeyName(first), k)
	if err != nil && k.protection != "" {
		err = fault.Wrap(err, fault.From(err).Code, "second-key", "the post-quantum key was not made").
			Do("see the error, or create the authority with `--signatures classical`")
	}
	if err != nil {
		return pkix.Extension{}, err
	}
	return certificate.AlternativeKeyExtension(info.Public)
}

// CheckSecondKey refuses a second key for a new root that cannot work.
// A node sends its leaf and the issuing CA, but not the root. With ML-DSA-87 in the root, that chain fits into
// keystore.MaxSentChain if the issuing CA keeps ML-DSA-65 and the classical keys are not RSA.
func (s *Authorities) CheckSecondKey(o CreateOptions) error {
	if o.SecondKey == "" {
		return nil
	}
	if o.SecondKey != defaultSecondKey && o.SecondKey != algorithm.MLDSA87 {
		return fault.New(fault.Invalid, "bad-second-key", "%.40q cannot be a second key", o.SecondKey).
			Do("use %s or %s", defaultSecondKey, algorithm.MLDSA87)
	}
	if o.Signatures == ClassicalSignatures {
		return fault.New(fault.Invalid, "bad-second-key", "a classical authority has no second key").Do("leave one of the two out")
	}
	if o.SecondKey == defaultSecondKey {
		return nil
	}
	if alg, _ := s.parseAlgorithm(o.Algorithm); alg == algorithm.RSA4096 {
		return fault.New(fault.Refused, "chain-too-large", "with %s and %s, a node's chain would exceed %d bytes", alg, o.SecondKey,
			keystore.MaxSentChain).Do("use P-384 or P-521, or keep %s", defaultSecondKey)
	}
	return nil
}

// chooseSignatures returns the signatures for a new authority: as requested, or else the default.
func chooseSignatures(o CreateOptions) Signatures {
	if o.SecondKey != "" {
		return HybridSignatures
	}
	return cmp.Or(o.Signatures, DefaultSignatures(o.KeyProtection))
}

// verifySecondSignature verifies the second signature of a CA certificate or list, if its issuer has a second key.
func verifySecondSignature(signed []byte, above *x509.Certificate) error {
	if key, err := certificate.AlternativeKey(above); err != nil || key == nil {
		return err
	}
	return certificate.CheckAlternative(signed, above)
}

// checkSecondKey refuses to install an issuing CA whose certificate names a second key that is not in the keyring.
func (s *Authorities) checkSecondKey(ctx context.Context, p *installation) error {
	named, err := certificate.AlternativeKey(p.chain[0])
	if err != nil || named == nil {
		return err
	}
	first := p.key.Name
	if p.renews != nil {
		first = p.renews.Key
	}
	key, err := s.keys.Signer(ctx, secondKeyName(first))
	if err != nil && !fault.Is(err, fault.NotFound) {
		return err
	}
	if err != nil || !certificate.SameKey(key.Public(), named) {
		return fault.New(fault.Invalid, "second-key", "%s names a post-quantum key that was not requested here",
			certificate.Subject(p.chain[0])).
			Do("make a request with `csm ca csr CA --region REGION --signatures hybrid`, " +
				"and configure the CA to copy its extension 2.5.29.72")
	}
	return nil
}
