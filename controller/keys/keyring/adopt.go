package keyring

import (
	"context"
	"crypto"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Finder is a Holder that can find keys created by another program.
type Finder interface {
	// Find looks up the private key that uri names. It returns the matching public key from among, and the reference that
	// Sign takes.
	Find(ctx context.Context, uri string, among []crypto.PublicKey) (public crypto.PublicKey, reference []byte, err error)
}

// FindKey finds a key for an authority in an HSM, by its PKCS#11 URI. The key must match one of the public keys in
// among. Pass the result to ImportKey, which records where the key is.
func (k *Keyring) FindKey(ctx context.Context, authority, uri string, among []crypto.PublicKey, actor string) (crypto.Signer, error) {
	finder, ok := k.holders[kinds[HSM]].(Finder)
	if !ok {
		return nil, errNoHSM()
	}
	if !k.Unsealed() {
		return nil, errSealed()
	}
	public, reference, err := finder.Find(WithPurpose(ctx, Purpose{Actor: actor, Key: authority}), uri, among)
	if err != nil {
		return nil, err
	}
	known, err := HeldKeys(ctx, k.store, HSM)
	if err != nil {
		return nil, err
	}
	// Knowing the name of a key in a shared HSM does not grant the right to use it.
	for _, other := range known {
		if certificate.SameKey(other.Public, public) && scopeOf(other.Name) != scopeOf(authority) {
			return nil, fault.New(fault.Refused, "key-of-another-tenant", "this key belongs to a CA of another tenant").
				Do("name a key that only the tenant %s uses", resource.Segment(authority, "tenants"))
		}
	}
	return k.newHeld("", kinds[HSM], public, reference), nil
}

// KindOf returns the KeyInfo.Kind that ImportKey would record for key.
func KindOf(key crypto.Signer) string {
	if h, ok := key.(*heldSigner); ok {
		return h.kind
	}
	return kindSoftware
}

// HeldKey is a key that an HSM or Vault holds or has sealed.
type HeldKey struct {
	Name   string
	Public crypto.PublicKey
	// Reference is what Holder.Sign takes.
	Reference []byte
}

// HeldKeys lists the keys with protection p, newest first.
func HeldKeys(ctx context.Context, store Store, p Protection) (out []HeldKey, err error) {
	err = store.View(ctx, func(ctx context.Context, q state.Querier) error {
		out, err = state.Collect(ctx, q, func(row state.Scanner) (key HeldKey, err error) {
			var spki []byte
			if err = row.Scan(&key.Name, &spki, &key.Reference); err == nil {
				key.Public, err = certificate.ParsePublicKey(spki)
			}
			return key, err
		}, `SELECT name, public, sealed FROM keys WHERE kind = ? ORDER BY revision DESC`, kinds[p])
		return err
	})
	return out, err
}
