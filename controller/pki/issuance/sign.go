package issuance

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring/ownkey"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// dummySignature is a throwaway key's signature of nothing. It is well formed but matches no certificate, so a linted
// certificate can never pass for a real one. P-256 also stands in for larger curves.
var dummySignature = sync.OnceValue(func() []byte {
	k, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		panic(err) // crypto/rand does not fail
	}
	sig, err := k.Sign(rand.Reader, make([]byte, 32), crypto.SHA256)
	if err != nil {
		panic(err)
	}
	return sig
})

// signLeaf encodes a certificate and adds a hybrid issuer's second signature. It lints those exact bytes under a dummy
// signature, and only then signs them with the issuer's key. It verifies the result against the issuer's certificate,
// so that a broken token is noticed before anything is recorded.
// With wait, an unreachable HSM gets a few seconds to recover.
func (s *Issuance) signLeaf(ctx context.Context, wait bool, tmpl *x509.Certificate, i *authority.Issuer, e leafSpec) ([]byte, error) {
	purpose := keyring.CertificatePurpose(e.actor, tmpl)
	how, ok := certificate.SchemeOf(tmpl.SignatureAlgorithm)
	if !ok {
		return nil, errSignFailed(fmt.Errorf("nothing is signed by %s", tmpl.SignatureAlgorithm), i)
	}
	tbs, err := encodeTBS(tmpl, i.Certificate, how.Identifier, e.spki)
	if err != nil {
		return nil, errSignFailed(err, i)
	}
	if !e.template.Classical {
		if tbs, err = s.signSecond(ctx, wait, tbs, i, purpose); err != nil {
			return nil, err
		}
	}
	rehearsed, err := assembleCertificate(tbs, how.Identifier, dummySignature())
	if err != nil {
		return nil, errSignFailed(err, i)
	}
	if err := s.linter.check(rehearsed, e); err != nil {
		return nil, err
	}
	key, err := s.authorities.Signer(ctx, i)
	if err != nil {
		return nil, err
	}
	if !certificate.SameKey(key.Public(), i.Certificate.PublicKey) {
		return nil, errWrongKey(i)
	}
	key = keyring.SignerFor(key, purpose)
	h := how.Hash.New()
	h.Write(tbs)
	digest := h.Sum(nil)
	var signature []byte
	remote, verified := key.(keyring.Remote)
	if verified && !wait {
		signature, err = remote.SignNow(ctx, digest, how.Hash)
	} else {
		signature, err = key.Sign(rand.Reader, digest, how.Hash)
	}
	if err != nil {
		return nil, fault.Wrap(err, fault.Unavailable, "signer", "the key of %s could not sign", i.Name).
			Do("try again; with a token, check that it is there and open")
	}
	if !verified && !ownkey.Verify(i.Certificate.PublicKey, digest, signature, how.Hash) {
		return nil, errSignFailed(errors.New("the signature is not one of its key"), i)
	}
	der, err := assembleCertificate(tbs, how.Identifier, signature)
	if err != nil {
		return nil, errSignFailed(err, i)
	}
	return der, nil
}

// signSecond adds and verifies a hybrid issuer's post-quantum signature. For a classical issuer it returns tbs unchanged.
func (s *Issuance) signSecond(ctx context.Context, wait bool, tbs []byte, i *authority.Issuer, p keyring.Purpose) ([]byte, error) {
	key, err := s.authorities.Second(ctx, i)
	if err != nil || key == nil {
		return tbs, err
	}
	if named, err := certificate.AlternativeKey(i.Certificate); err != nil || !certificate.SameKey(key.Public(), named) {
		return nil, errWrongKey(i)
	}
	key = keyring.SignerFor(key, p)
	signer := crypto.Signer(key)
	if !wait {
		signer = keyring.WithoutWaiting(ctx, key)
	}
	if tbs, err = certificate.AddAlternative(tbs, signer); err != nil {
		return nil, fault.Wrap(err, fault.Unavailable, "signer", "the post-quantum key of %s could not sign", i.Name).
			Do("try again; with a token, check that it is there and open")
	}
	return tbs, nil
}

// awaitRecord waits until the record of what an HSM or Vault signed for this issuer is committed.
func (s *Issuance) awaitRecord(ctx context.Context, i *authority.Issuer) error {
	key, err := s.authorities.Signer(ctx, i)
	if err != nil {
		return err
	}
	return keyring.AwaitRecord(ctx, key)
}

func errWrongKey(i *authority.Issuer) error {
	return fault.New(fault.Internal, "sign", "the key of %s is not the one in its certificate; nothing was issued", i.Name).
		Do("compare the key of this issuer with its certificate before it signs again")
}

func errSignFailed(err error, i *authority.Issuer) error {
	if f := fault.From(err); f.Reason != "internal" {
		return f
	}
	return fault.Wrap(err, fault.Internal, "sign", "the certificate could not be made by %s; nothing was issued", i.Name).
		Do("compare the key of this issuer with its certificate before it signs again")
}

// verifyIssuer verifies the chain above the leaf and returns its constraints. It caches the result per issuer
// certificate. The leaf's own signature is verified at signing, so the whole chain is verified without a second
// public-key operation per leaf.
func (s *Issuance) verifyIssuer(i *authority.Issuer, chain []*x509.Certificate, root *x509.Certificate) (*certificate.Limits, error) {
	sum := certificate.Fingerprint(i.Certificate.Raw)
	if limits, done := s.verified.Load(sum); done {
		return limits.(*certificate.Limits), nil
	}
	var above []*x509.Certificate
	if len(chain) > 1 {
		above = chain[1:]
	}
	if err := certificate.VerifyChain(i.Certificate, above, []*x509.Certificate{root}, s.clock.Now()); err != nil {
		return nil, err
	}
	if !i.Certificate.IsCA || i.Certificate.KeyUsage&x509.KeyUsageCertSign == 0 {
		return nil, fault.New(fault.Internal, "not-a-ca", "the certificate of %s may not sign", i.Name)
	}
	limits := certificate.LimitsOf(append(slices.Clone(chain), root)...)
	s.verified.Store(sum, limits)
	return limits, nil
}
