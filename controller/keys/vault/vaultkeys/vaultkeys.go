// Package vaultkeys lets the keyring sign with keys in Vault's transit engine.
package vaultkeys

import (
	"bytes"
	"context"
	"crypto"
	"crypto/rand"
	"crypto/sha256"
	"strings"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// Keys is the keyring.Holder for Vault's transit engine. The engine does not support post-quantum keys, so it only
// encrypts them, and this process signs.
type Keys struct {
	client *vault.Client
	ring   *keyring.Keyring
	mu     sync.Mutex
	failed time.Time
	// opened caches the keys that the engine has decrypted, by SubjectPublicKeyInfo.
	opened map[string]crypto.Signer
}

// New returns a holder that keeps ring's keys in the Vault of c.
func New(c *vault.Client, ring *keyring.Keyring) *Keys {
	return &Keys{client: c, ring: ring, opened: map[string]crypto.Signer{}}
}

func (v *Keys) Generate(ctx context.Context, _ string, k algorithm.Key, _ []byte, label string) (crypto.PublicKey, []byte, error) {
	if k.PostQuantum() {
		return v.generateSealed(ctx, k)
	}
	made, err := v.client.CreateKey(ctx, strings.TrimPrefix(label, "csm "), k)
	return made.Public, nil, err
}

func (v *Keys) generateSealed(ctx context.Context, k algorithm.Key) (crypto.PublicKey, []byte, error) {
	key, err := algorithm.Generate(k, rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	spki, err := certificate.EncodePublicKey(key.Public())
	if err != nil {
		return nil, nil, err
	}
	der, err := certificate.EncodeKey(key)
	if err != nil {
		return nil, nil, err
	}
	plain := keyring.NewSecret(der)
	defer plain.Zero()
	s, err := v.client.MakeKeySealer(ctx)
	if err != nil {
		return nil, nil, err
	}
	sealed, err := s.Seal(plain, spki)
	return key.Public(), sealed, err
}

// openKey decrypts a key that the engine has encrypted, and caches it.
func (v *Keys) openKey(ctx context.Context, spki, sealed []byte) (crypto.Signer, error) {
	v.mu.Lock()
	known := v.opened[string(spki)]
	v.mu.Unlock()
	if known != nil {
		return known, nil
	}
	stored, err := v.ring.VaultKeys(ctx)
	if err != nil {
		return nil, err
	}
	for _, key := range stored { // the caller's ciphertext may predate a rewrap
		if bytes.Equal(key.SPKI, spki) && vault.KeyVersion(key.Ciphertext) > vault.KeyVersion(sealed) {
			sealed = key.Ciphertext
		}
	}
	plain, err := v.client.KeySealer().Open(sealed, spki)
	if err != nil {
		return nil, err
	}
	defer plain.Zero()
	key, err := certificate.ParseKey(plain.Reveal())
	if err != nil {
		return nil, err
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.opened[string(spki)] = key
	return key, nil
}

func (v *Keys) Sign(ctx context.Context, public crypto.PublicKey, reference, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	spki, err := certificate.EncodePublicKey(public)
	if err != nil {
		return nil, err
	}
	sig, err := v.signUnverified(ctx, spki, reference, digest, opts)
	if err == nil && !algorithm.Verify(public, digest, sig, opts) {
		err = fault.New(fault.Unavailable, "wrong-signature", "Vault gave a wrong signature")
	}
	if err != nil {
		v.mu.Lock()
		v.failed = time.Now()
		v.mu.Unlock()
	}
	return sig, err
}

func (v *Keys) signUnverified(ctx context.Context, spki, reference, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	if _, sealed := keyring.SplitReference(reference); len(sealed) > 0 {
		key, err := v.openKey(ctx, spki, sealed)
		if err != nil {
			return nil, err
		}
		return key.Sign(rand.Reader, digest, opts)
	}
	return v.client.Sign(ctx, sha256.Sum256(spki), digest, opts)
}

// SignNow is the same as Sign, because the client already fails at once while Vault is known to be down.
func (v *Keys) SignNow(ctx context.Context, public crypto.PublicKey, reference, digest []byte,
	opts crypto.SignerOpts) ([]byte, error) {
	return v.Sign(ctx, public, reference, digest, opts)
}

func (v *Keys) Reached(crypto.PublicKey) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return time.Since(v.failed) > 2*time.Second
}
