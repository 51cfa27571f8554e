package hsmlog

import (
	"context"
	"crypto"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/algorithm"
	"github.com/cassandra-security-manager/csm/shared/certificate"
)

// Vault stands in the records in place of a token. The name of a token always has a dot.
const Vault = "vault"

// VaultKeys records each use of the keys in Vault.
func (r *Recorder) VaultKeys(h keyring.Holder) keyring.Holder { return vaultKeys{h, r} }

type vaultKeys struct {
	keyring.Holder
	recorder *Recorder
}

func (v vaultKeys) Generate(ctx context.Context, region string, k algorithm.Key, id []byte, label string) (crypto.PublicKey, []byte, error) {
	began := v.recorder.clock.Now()
	public, sealed, err := v.Holder.Generate(ctx, region, k, id, label)
	v.note(ctx, "generate", public, sealed, began, err)
	return public, sealed, err
}

func (v vaultKeys) Sign(ctx context.Context, public crypto.PublicKey, reference, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	began := v.recorder.clock.Now()
	signature, err := v.Holder.Sign(ctx, public, reference, digest, opts)
	_, sealed := keyring.SplitReference(reference)
	v.note(ctx, "sign", public, sealed, began, err)
	return signature, err
}

func (v vaultKeys) SignNow(ctx context.Context, public crypto.PublicKey, reference, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	began := v.recorder.clock.Now()
	signature, err := v.Holder.SignNow(ctx, public, reference, digest, opts)
	_, sealed := keyring.SplitReference(reference)
	v.note(ctx, "sign", public, sealed, began, err)
	return signature, err
}

func (v vaultKeys) note(ctx context.Context, operation string, public crypto.PublicKey, sealed []byte, began time.Time, err error) {
	u := hsm.Use{Operation: operation, Purpose: keyring.PurposeOf(ctx), Took: v.recorder.clock.Since(began), Err: err}
	if public != nil {
		u.Public, _ = certificate.EncodePublicKey(public) // the record names the key without it too
	}
	mechanism := "transit"
	if len(sealed) > 0 {
		mechanism = "software"
	}
	v.recorder.note(Vault, mechanism, u)
}
