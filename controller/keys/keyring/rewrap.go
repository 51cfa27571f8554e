package keyring

import (
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// VaultKey is a signing key that Vault holds or encrypts.
type VaultKey struct {
	Name string
	// SPKI is the public key, which is also the associated data of Ciphertext.
	SPKI []byte
	// Ciphertext is the encrypted private key. It is empty if Vault holds the key itself.
	Ciphertext []byte
}

// VaultKeys lists the keys that depend on Vault, sorted by name.
func (k *Keyring) VaultKeys(ctx context.Context) (keys []VaultKey, err error) {
	err = k.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		rows, err := q.QueryContext(ctx, `SELECT name, public, sealed FROM keys WHERE kind = ? ORDER BY name`, kinds[Vault])
		if err != nil {
			return err
		}
		defer rows.Close()
		for rows.Next() {
			var key VaultKey
			var reference []byte
			if err := rows.Scan(&key.Name, &key.SPKI, &reference); err != nil {
				return err
			}
			_, key.Ciphertext = SplitReference(reference)
			keys = append(keys, key)
		}
		return rows.Err()
	})
	return keys, err
}

// storedReference reads a held key's reference from the state. A cached signer's reference may predate a rewrap.
func (k *Keyring) storedReference(ctx context.Context, name string) (reference []byte, err error) {
	err = k.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		return q.QueryRowContext(ctx, `SELECT sealed FROM keys WHERE name = ?`, name).Scan(&reference)
	})
	return reference, err
}

// ReplaceCiphertext records a new ciphertext of a key that Vault encrypts.
func (k *Keyring) ReplaceCiphertext(ctx context.Context, name string, ciphertext []byte, actor, reason string) error {
	return k.propose(ctx, state.Proposal{ID: rand.Text(), Actor: actor, Tenant: resource.Segment(name, "tenants"), Reason: reason,
		Command: &clusterv1.RewrapHeldKey{Name: name, Ciphertext: ciphertext}})
}

func rewrapHeldKey(a *state.Apply, c *clusterv1.RewrapHeldKey) (*clusterv1.Empty, error) {
	var reference []byte
	err := a.QueryRow(`SELECT sealed FROM keys WHERE name = ? AND kind = ?`, c.Name, kinds[Vault]).Scan(&reference)
	if err != nil && !errors.Is(err, sql.ErrNoRows) {
		return nil, err
	}
	id, previous := SplitReference(reference)
	if len(previous) == 0 || len(c.Ciphertext) == 0 {
		return nil, fault.New(fault.Invalid, "bad-key", "%.200q is not a key that Vault encrypts, or the ciphertext is empty", c.Name)
	}
	a.Touch(state.Updated, c.Name)
	_, err = a.Exec(`UPDATE keys SET sealed = ?, revision = ? WHERE name = ?`, slices.Concat(id, c.Ciphertext), int64(a.Index), c.Name)
	return &clusterv1.Empty{}, err
}

// SealedCopy returns the copy of the key under one kind of seal, and its associated data. sealed is nil if there is no such copy.
func (k *KEK) SealedCopy(kind string) (sealed, aad []byte) {
	k.mu.RLock()
	defer k.mu.RUnlock()
	current := k.file.content.allPairs()[0]
	for _, c := range current.Copies {
		if c.Sealer == kind {
			return c.Sealed, current.Public
		}
	}
	return nil, nil
}

// Rewrap seals the key again with every sealer, so that each uses the newest version of its own key.
func (k *KEK) Rewrap() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.pairs) == 0 {
		return errSealed()
	}
	return k.writePairs(k.pairs)
}
