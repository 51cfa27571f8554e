package hsmlog

import (
	"context"
	"crypto"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// Vault is the token name in the records of Vault's operations. It cannot collide, because a real token's name always
// has a dot.
const Vault = "vault"

// The mechanisms in the records of Vault's operations.
const (
	// Transit is the transit engine.
	Transit = "transit"
	// PKI is a PKI engine that signs an issuing CA.
	PKI = "pki"
	// software is a key that the transit engine only encrypts.
	software = "software"
)

// VaultUse is one operation of Vault.
type VaultUse struct {
	Operation, Mechanism string
	keyring.Purpose
	// SPKI is the public half of the key, or nil if it is not known.
	SPKI []byte
}

// StartVault starts timing an operation of Vault. The returned function queues its record and does not block.
func (r *Recorder) StartVault() func(VaultUse, error) {
	began := r.clock.Now()
	return func(u VaultUse, err error) {
		took := r.clock.Since(began)
		r.enqueue(Vault, u.Mechanism, hsm.Use{Operation: u.Operation, Purpose: u.Purpose, Public: u.SPKI, Took: took, Err: err})
	}
}

// VaultKeys wraps h so that each use of a key is recorded.
func (r *Recorder) VaultKeys(h keyring.Holder) keyring.Holder { return vaultKeys{h, r} }

type vaultKeys struct {
	keyring.Holder
	recorder *Recorder
}

func (v vaultKeys) Generate(ctx context.Context, region string, k algorithm.Key, id []byte,
	label string) (crypto.PublicKey, []byte, error) {
	record := v.recorder.StartVault()
	public, sealed, err := v.Holder.Generate(ctx, region, k, id, label)
	record(keyUse(ctx, "generate", public, sealed), err)
	return public, sealed, err
}

func (v vaultKeys) Sign(ctx context.Context, public crypto.PublicKey, reference, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	record := v.recorder.StartVault()
	signature, err := v.Holder.Sign(ctx, public, reference, digest, opts)
	_, sealed := keyring.SplitReference(reference)
	record(keyUse(ctx, "sign", public, sealed), err)
	return signature, err
}

func (v vaultKeys) SignNow(ctx context.Context, public crypto.PublicKey, reference, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	record := v.recorder.StartVault()
	signature, err := v.Holder.SignNow(ctx, public, reference, digest, opts)
	_, sealed := keyring.SplitReference(reference)
	record(keyUse(ctx, "sign", public, sealed), err)
	return signature, err
}

func keyUse(ctx context.Context, operation string, public crypto.PublicKey, sealed []byte) VaultUse {
	u := VaultUse{Operation: operation, Mechanism: Transit, Purpose: keyring.PurposeOf(ctx)}
	if public != nil {
		u.SPKI, _ = certificate.EncodePublicKey(public) // on error, the record still has the key's name
	}
	if len(sealed) > 0 {
		u.Mechanism = software
	}
	return u
}
