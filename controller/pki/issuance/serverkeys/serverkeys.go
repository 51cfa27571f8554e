// Package serverkeys generates private keys for users whose software cannot create a CSR, and hands each out once.
//
// It refuses to give a key to a second user, after its deadline, or after the user has confirmed storing it. A key is
// sealed in the state before its certificate exists, so no certificate lacks its key. A key leaves only after the log
// has recorded the recipient. No log, reply or audit entry holds a key.
package serverkeys

import (
	"bytes"
	"context"
	"crypto"
	"crypto/sha256"
	"crypto/x509"
	"database/sql"
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// Keyring seals and opens the keys. *keyring.Keyring implements it.
type Keyring interface {
	SealFor(ctx context.Context, name, aad string, plaintext keyring.Secret) ([]byte, error)
	Open(ctx context.Context, aad string, blob []byte) (keyring.Secret, error)
}

// Handout generates, stores and hands out keys on one controller.
type Handout struct {
	read  state.Viewer
	log   state.Log
	ring  Keyring
	clock clockwork.Clock
	stock *stock
}

// New returns a Handout.
func New(read state.Viewer, log state.Log, ring Keyring, clock clockwork.Clock) *Handout {
	return &Handout{read: read, log: log, ring: ring, clock: clock, stock: newStock(clock)}
}

// sealedAs binds a sealed key to its name, so that a blob moved to another row does not open.
func sealedAs(name string) string { return "csm certificate key v1\x00" + name }

// Offer generates a key and keeps it for download. It returns the key, so that the caller can request its certificate.
// A repeat of the same request by the same actor gets the same key, unless request is empty.
func (h *Handout) Offer(ctx context.Context, tenant string, alg algorithm.Key, request, actor string) (crypto.Signer, error) {
	if key, err := h.earlierKey(ctx, request, actor); key != nil || err != nil {
		return key, err
	}
	key, err := h.stock.take(ctx, alg)
	if err != nil {
		return nil, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, fmt.Errorf("handout: encode key: %w", err)
	}
	secret := keyring.NewSecret(der)
	defer secret.Zero()
	spki, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		return nil, fmt.Errorf("handout: encode public key: %w", err)
	}
	sum := sha256.Sum256(spki)
	name := ledger.KeyName(tenant, hex.EncodeToString(sum[:]))
	sealed, err := h.ring.SealFor(ctx, name, sealedAs(name), secret)
	if err != nil {
		return nil, err
	}
	r, err := state.Reply[*clusterv1.OfferedKey](ctx, h.log, state.Proposal{Actor: actor, Tenant: tenant,
		Command: &clusterv1.OfferKey{Tenant: tenant, KeySha256: sum[:], Algorithm: string(alg), Sealed: sealed, Request: request}})
	if err != nil {
		return nil, err
	}
	if !bytes.Equal(r.KeySha256, sum[:]) {
		return nil, fault.New(fault.Unavailable, "request-repeated", "the same request is under way at another controller").Do("ask again")
	}
	return key, nil
}

// earlierKey returns the key that an earlier attempt of the same request generated, or nil.
func (h *Handout) earlierKey(ctx context.Context, request, actor string) (crypto.Signer, error) {
	if request == "" {
		return nil, nil
	}
	r, err := state.Read(ctx, h.read, func(ctx context.Context, q state.Querier) (keyRow, error) {
		return scanKey(q.QueryRowContext(ctx, selectKey+`WHERE actor = ? AND request = ?`, actor, request))
	})
	if errors.Is(err, sql.ErrNoRows) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	der, err := h.openKey(ctx, r, actor)
	if err != nil {
		return nil, err
	}
	defer der.Zero()
	return certificate.ParseKey(der.Reveal())
}

func (h *Handout) openKey(ctx context.Context, r keyRow, actor string) (keyring.Secret, error) {
	if err := r.checkTakable(actor, h.clock.Now()); err != nil {
		return keyring.Secret{}, err
	}
	return h.ring.Open(ctx, sealedAs(r.Name), r.sealed)
}

// Order identifies a certificate's key to take or discard.
type Order struct {
	Tenant string
	// KeySHA256 and CertificateSHA256 are in hex.
	KeySHA256, CertificateSHA256 string
	// Actor and Reason go into the audit entry.
	Actor, Reason string
}

func (o Order) decodeHashes() (key, certificate []byte, err error) {
	key, err1 := hex.DecodeString(o.KeySHA256)
	certificate, err2 := hex.DecodeString(o.CertificateSHA256)
	if errors.Join(err1, err2) != nil {
		return nil, nil, fault.New(fault.Invalid, "bad-name", "%.80q or %.80q is no SHA-256 in hex", o.KeySHA256, o.CertificateSHA256)
	}
	return key, certificate, nil
}

// Take returns a key in PKCS#8, and the time until which the same actor may take it again. It refuses with reason
// "no-key", "key-taken", "key-expired" or "key-deleted".
func (h *Handout) Take(ctx context.Context, o Order) (der keyring.Secret, again time.Time, err error) {
	sum, certificate, err := o.decodeHashes()
	if err != nil {
		return der, again, err
	}
	r, err := state.Read(ctx, h.read, func(ctx context.Context, q state.Querier) (keyRow, error) { return findKey(ctx, q, o.Tenant, sum) })
	if err != nil {
		return der, again, err
	}
	if again = r.TakeTime.Add(RepeatFor); r.TakenBy == "" {
		again = h.clock.Now().Truncate(time.Millisecond).Add(RepeatFor) // the state stores milliseconds
	}
	if der, err = h.openKey(ctx, r, o.Actor); err != nil { // open it before it counts as taken, because another controller may succeed
		return der, again, err
	}
	_, err = h.log.Propose(ctx, state.Proposal{Actor: o.Actor, Tenant: o.Tenant, Reason: o.Reason,
		Command: &clusterv1.TakeKey{Tenant: o.Tenant, KeySha256: sum, CertificateSha256: certificate}})
	if err != nil {
		der.Zero()
		return keyring.Secret{}, again, err
	}
	return der, again, nil
}

// Discard deletes a key that its taker has stored, or that is not needed. It is idempotent.
func (h *Handout) Discard(ctx context.Context, o Order) error {
	sum, certificate, err := o.decodeHashes()
	if err != nil {
		return err
	}
	_, err = h.log.Propose(ctx, state.Proposal{Actor: o.Actor, Tenant: o.Tenant, Reason: o.Reason,
		Command: &clusterv1.DiscardKey{Tenant: o.Tenant, KeySha256: sum, CertificateSha256: certificate}})
	return err
}

// Get returns the status of a key.
func (h *Handout) Get(ctx context.Context, tenant, keySHA256 string) (Key, error) {
	sum, err := hex.DecodeString(keySHA256)
	if err != nil {
		return Key{}, fault.New(fault.Invalid, "bad-name", "%.80q is no SHA-256 in hex", keySHA256)
	}
	r, err := state.Read(ctx, h.read, func(ctx context.Context, q state.Querier) (keyRow, error) { return findKey(ctx, q, tenant, sum) })
	return r.Key, err
}

// Present lists a tenant's keys that CSM still has. An empty tenant selects all tenants.
func (h *Handout) Present(ctx context.Context, tenant string) ([]Key, error) {
	return state.Read(ctx, h.read, func(ctx context.Context, q state.Querier) ([]Key, error) {
		return state.Collect(ctx, q, func(s state.Scanner) (Key, error) {
			r, err := scanKey(s)
			return r.Key, err
		}, selectKey+`WHERE sealed <> x'' AND (tenant = ?1 OR ?1 = '') ORDER BY key_sha256`, tenant)
	})
}

// Expire deletes the keys that are overdue. The leader calls it.
func (h *Handout) Expire(ctx context.Context) error {
	now := h.clock.Now()
	due, err := state.Read(ctx, h.read, func(ctx context.Context, q state.Querier) (due bool, err error) {
		err = q.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM offered_keys `+overdue+`)`, now.UnixMilli(),
			now.Add(-RepeatFor).UnixMilli()).Scan(&due)
		return due, err
	})
	if err != nil || !due {
		return err
	}
	_, err = h.log.Propose(ctx, state.Proposal{Actor: "system", Reason: "their time is over", Command: &clusterv1.ExpireKeys{}})
	return err
}

// usedWithin is how long after a request for an RSA key the controllers keep such keys in stock.
const usedWithin = 30 * 24 * time.Hour

// Prepare generates RSA keys in advance, because that is slow: a full stock if one was requested within usedWithin, and else a few.
func (h *Handout) Prepare(ctx context.Context) error {
	used, err := state.Read(ctx, h.read, func(ctx context.Context, q state.Querier) (used bool, err error) {
		err = q.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM offered_keys WHERE algorithm = ? AND create_time > ?)`,
			string(algorithm.RSA4096), h.clock.Now().Add(-usedWithin).UnixMilli()).Scan(&used)
		return used, err
	})
	if err != nil {
		return fmt.Errorf("look for recent RSA keys: %w", err)
	}

	if used {
		return h.stock.fill(ctx, stockSize)
	}
	return h.stock.fill(ctx, reserveSize)
}
