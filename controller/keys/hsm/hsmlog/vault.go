package hsmlog

import (
	"context"
	"crypto"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/algorithm"
	"github.com/cassandra-security-manager/csm/shared/certificate"
)

// Vault stands in the records in place of a token. The name of a token always has a dot.
const Vault = "vault"

// How Vault takes part in an operation.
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
	// SPKI is the public half of the key that the operation is about; nil if it is not known.
	SPKI []byte
}

// StartVault starts to time an operation of Vault. The function that it returns records the operation, without waiting.
func (r *Recorder) StartVault() func(VaultUse, error) {
	began := r.clock.Now()
	return func(u VaultUse, err error) {
		took := r.clock.Since(began)
		r.note(Vault, u.Mechanism, hsm.Use{Operation: u.Operation, Purpose: u.Purpose, Public: u.SPKI, Took: took, Err: err})
	}
}

// VaultKeys records each use of the keys in Vault.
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
		u.SPKI, _ = certificate.EncodePublicKey(public) // the record names the key without it too
	}
	if len(sealed) > 0 {
		u.Mechanism = software
	}
	return u
}
