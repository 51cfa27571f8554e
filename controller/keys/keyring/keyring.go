// Package keyring stores private keys. A software key is sealed under a data encryption key (DEK, AES-256-GCM). The DEK
// is wrapped (HPKE) to each controller's key encryption key (KEK), which never leaves that controller, and to one
// offline recovery key. Only sealed bytes and public keys reach the log.
//
// It neither seals nor signs until it has opened a canary with each DEK. It never returns a private key: callers get a
// Signer. The replicated state can be decrypted only with a KEK for which an administrator had the DEK wrapped.
package keyring

import (
	"context"
	"crypto"
	"crypto/rand"
	"database/sql"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"sync"

	"github.com/tink-crypto/tink-go/v2/tink"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/algorithm"
	"github.com/cassandra-security-manager/csm/shared/certificate"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// RecoveryRecipient is the name under which a DEK is wrapped to the offline recovery key.
const RecoveryRecipient = "recovery"

// Store is what the keyring needs of the state machine.
type Store interface {
	View(ctx context.Context, fn func(ctx context.Context, q state.Querier) error) error
}

// Signer signs with a key of the keyring. A software signer holds the key in memory. A token or Vault is called for
// each signature and may fail.
type Signer interface {
	crypto.Signer
	// Key is the name of the key in the ring.
	Key() string
}

// KeyInfo is what may be known of a key.
type KeyInfo struct {
	Name      string
	Kind      string
	Algorithm algorithm.Key
	Public    crypto.PublicKey
}

// Keyring opens and uses the keys of one controller.
type Keyring struct {
	store     Store
	log       state.Log
	kek       *KEK
	recipient string
	// region is where this keyring runs, if it is known. only, if set, is the one scope that it opens.
	region, only string
	// holders of keys that are not in the state, by kind.
	holders map[string]Holder
	// uses is nil where nothing can be recorded: offline, and in a trial restore.
	uses UseLog
	// unsealing prevents an older read of the state from replacing a newer one.
	unsealing sync.Mutex

	mu      sync.RWMutex
	deks    map[string]dek
	signers map[string]Signer
}

type dek struct {
	aead tink.AEAD
	raw  Secret
}

// New makes the keyring of a controller, sealed. recipient is the controller's name, or RecoveryRecipient for a ring that
// is opened with the recovery share.
func New(store Store, log state.Log, kek *KEK, recipient string) *Keyring {
	return &Keyring{store: store, log: log, kek: kek, recipient: recipient, deks: map[string]dek{},
		signers: map[string]Signer{}, holders: map[string]Holder{}}
}

// Public is this controller's KEK, public part: what WrapFor takes on an unsealed controller.
func (k *Keyring) Public() []byte { return k.kek.Public() }

func (k *Keyring) propose(ctx context.Context, p state.Proposal) error {
	switch p.Command.(type) {
	case *clusterv1.CreateKey, *clusterv1.HoldKey:
		p.ID = rand.Text() // a repeated request has generated a different key, so it must not get the first outcome
	}
	_, err := k.log.Propose(ctx, p)
	return err
}

// Initialise makes the first DEK with its canary, wraps it to this controller and to the recovery recipient, and opens the
// ring. A second call is refused with reason "keyring-initialised".
func (k *Keyring) Initialise(ctx context.Context, actor string, recoveryPublic []byte) error {
	id, raw, err := newDEK()
	if err != nil {
		return err
	}
	defer raw.Zero()
	canary, err := sealCanary(id, raw)
	if err != nil {
		return err
	}
	cmd := &clusterv1.InitialiseKeyring{Dek: id, Canary: canary}
	for recipient, public := range map[string][]byte{k.recipient: k.kek.Public(), RecoveryRecipient: recoveryPublic} {
		w, err := wrap(id, raw, recipient, public)
		if err != nil {
			return err
		}
		cmd.Wraps = append(cmd.Wraps, w)
	}
	if err := k.propose(ctx, state.Proposal{Command: cmd, Actor: actor, Reason: "first data encryption key"}); err != nil {
		return err
	}
	return k.Unseal(ctx)
}

// Unsealed reports whether keys can be used now.
func (k *Keyring) Unsealed() bool {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return len(k.deks) > 0
}

func sealed() error {
	return fault.New(fault.Unavailable, "sealed",
		"this controller is sealed: no data encryption key is wrapped to it or its key encryption key does not open").
		Do("on an unsealed controller approve this one with `csm system controllers`, then `csm-controller unseal` here")
}

// Unseal loads every DEK that is wrapped to this controller and opens the canary of each. It fails with reason "not-wrapped"
// while none is, and with "wrong-kek" when one does not open. It may be called again at any time.
func (k *Keyring) Unseal(ctx context.Context) error {
	k.unsealing.Lock()
	defer k.unsealing.Unlock()
	type row struct {
		id, scope       string
		wrapped, canary []byte
	}
	var rows []row
	var foreign map[string]bool
	err := k.store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		if foreign, err = k.foreignScopes(ctx, q); err != nil {
			return err
		}
		rs, err := q.QueryContext(ctx,
			`SELECT d.id, d.zone, w.wrapped, d.canary FROM dek_wraps w JOIN deks d ON d.id = w.dek WHERE w.recipient = ? ORDER BY d.id`,
			k.recipient)
		if err != nil {
			return err
		}
		defer rs.Close()
		for rs.Next() {
			var r row
			if err := rs.Scan(&r.id, &r.scope, &r.wrapped, &r.canary); err != nil {
				return err
			}
			rows = append(rows, r)
		}
		return rs.Err()
	})
	if err != nil {
		return err
	}
	if len(rows) == 0 {
		return fault.New(fault.Unavailable, "not-wrapped", "no data encryption key is wrapped to %s", k.recipient).
			Do("approve this controller on an unsealed one: `csm system controllers`")
	}
	opened := map[string]dek{}
	for _, r := range rows {
		if foreign[r.scope] || k.only != "" && r.scope != k.only {
			continue
		}
		raw, err := k.kek.unwrap(r.id, k.recipient, r.wrapped)
		if err != nil {
			return err
		}
		a, err := openCanary(r.id, raw, r.canary)
		if err != nil {
			return err
		}
		opened[r.id] = dek{aead: a, raw: raw}
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	for id := range k.deks {
		if _, stays := opened[id]; !stays { // shredded or bound elsewhere, so drop everything that it decrypted
			clear(k.signers)
			k.deks[id].raw.Zero()
		}
	}
	maps.DeleteFunc(k.signers, func(name string, _ Signer) bool { return foreign[scopeOf(name)] })
	k.deks = opened
	return nil
}

// Seal encrypts plaintext under the active DEK. aad says what it is and must be given again to Open. The result names its DEK.
func (k *Keyring) Seal(ctx context.Context, aad string, plaintext Secret) ([]byte, error) {
	id, d, err := k.active(ctx, "")
	if err != nil {
		return nil, err
	}
	return d.seal(id, aad, plaintext.b())
}

// Open reverses Seal. A changed byte, another aad and an unknown DEK are refused alike, with reason "unsealable".
func (k *Keyring) Open(ctx context.Context, aad string, blob []byte) (Secret, error) {
	id, ciphertext, err := split(blob)
	if err != nil {
		return Secret{}, err
	}
	d, err := k.dek(ctx, id)
	if err != nil {
		return Secret{}, err
	}
	plain, err := d.aead.Decrypt(ciphertext, []byte(aad))
	if err != nil {
		return Secret{}, unsealable(aad)
	}
	return NewSecret(plain), nil
}

// Current reports whether a blob is sealed under the active data encryption key, which is replaced when a controller is removed.
func (k *Keyring) Current(ctx context.Context, blob []byte) (bool, error) {
	id, _, err := split(blob)
	if err != nil {
		return false, err
	}
	active, _, err := k.active(ctx, "")
	return id == active, err
}

func unsealable(what string) error {
	return fault.New(fault.Internal, "unsealable",
		"what is sealed as %.200q does not open: it was changed, moved, or sealed under another key", what).
		Do("compare the state of all controllers with `csm status --verify`")
}

func (d dek) seal(id, aad string, plaintext []byte) ([]byte, error) {
	c, err := d.aead.Encrypt(plaintext, []byte(aad))
	if err != nil {
		return nil, fmt.Errorf("keyring: seal: %w", err)
	}
	return append(append([]byte{byte(len(id))}, id...), c...), nil
}

func split(blob []byte) (id string, ciphertext []byte, err error) {
	if len(blob) == 0 || len(blob) < 1+int(blob[0]) {
		return "", nil, unsealable("a blob that is too short")
	}
	return string(blob[1 : 1+blob[0]]), blob[1+blob[0]:], nil
}

// dek finds a DEK, looking again in the state if another controller has made it since.
func (k *Keyring) dek(ctx context.Context, id string) (dek, error) {
	k.mu.RLock()
	d, ok := k.deks[id]
	k.mu.RUnlock()
	if ok {
		return d, nil
	}
	if err := k.checkAvailable(ctx, id); err != nil {
		return dek{}, err
	}
	if err := k.Unseal(ctx); err != nil {
		return dek{}, err
	}
	k.mu.RLock()
	defer k.mu.RUnlock()
	if d, ok = k.deks[id]; !ok {
		return dek{}, unsealable("data encryption key " + id)
	}
	return d, nil
}

func (k *Keyring) active(ctx context.Context, scope string) (string, dek, error) {
	if !k.Unsealed() {
		return "", dek{}, sealed()
	}
	var id string
	err := k.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		return q.QueryRowContext(ctx, `SELECT id FROM deks WHERE state = 'active' AND zone = ?`, scope).Scan(&id)
	})
	if err != nil {
		return "", dek{}, err
	}
	d, err := k.dek(ctx, id)
	return id, d, err
}

// CreateKey makes a software key under a name that was never used, records it sealed, and keeps it ready to sign.
func (k *Keyring) CreateKey(ctx context.Context, name string, alg algorithm.Key, actor string) (KeyInfo, error) {
	key, err := algorithm.Generate(alg, rand.Reader)
	if err != nil {
		return KeyInfo{}, err
	}
	return k.keep(ctx, name, key, actor, "new signing key")
}

// ImportKey takes in a key that was made elsewhere, under a name that was never used: a software key, or one from FindKey.
func (k *Keyring) ImportKey(ctx context.Context, name string, key crypto.Signer, actor string) (KeyInfo, error) {
	if h, ok := key.(*held); ok {
		return k.hold(ctx, k.newHeld(name, h.kind, h.public, h.reference), actor, "signing key of an imported CA, held by "+h.kind)
	}
	return k.keep(ctx, name, key, actor, "signing key of an imported CA")
}

// CopyKey records a key once more under another name. An issuing CA whose certificate was renewed for the same key is an
// issuer of its own, and issuers do not share the name of a key.
func (k *Keyring) CopyKey(ctx context.Context, from, name, actor string) (KeyInfo, error) {
	s, err := k.Signer(ctx, from)
	if err != nil {
		return KeyInfo{}, err
	}
	const reason = "signing key of a renewed certificate"
	switch key := s.(type) {
	case *software:
		return k.keep(ctx, name, key.Signer, actor, reason)
	case *held:
		reference, err := k.storedReference(ctx, from)
		if err != nil {
			return KeyInfo{}, err
		}
		return k.hold(ctx, k.newHeld(name, key.kind, key.public, reference), actor, reason)
	}
	return KeyInfo{}, fault.New(fault.Internal, "key-kind", "key %s is of a kind that cannot be recorded again", from)
}

// keep seals a key and records it.
func (k *Keyring) keep(ctx context.Context, name string, key crypto.Signer, actor, reason string) (KeyInfo, error) {
	alg, err := algorithm.OfPublic(key.Public())
	if err != nil {
		return KeyInfo{}, err
	}
	der, err := certificate.EncodeKey(key)
	if err != nil {
		return KeyInfo{}, fmt.Errorf("keyring: encode key: %w", err)
	}
	defer clear(der)
	public, err := certificate.EncodePublicKey(key.Public())
	if err != nil {
		return KeyInfo{}, fmt.Errorf("keyring: encode public key: %w", err)
	}
	for attempt := 0; ; attempt++ {
		id, d, err := k.activeFor(ctx, scopeOf(name))
		if err != nil {
			return KeyInfo{}, err
		}
		blob, err := d.seal(id, keyAAD(name), der)
		if err != nil {
			return KeyInfo{}, err
		}
		err = k.propose(ctx, state.Proposal{Actor: actor, Tenant: resource.Segment(name, "tenants"), Reason: reason,
			Command: &clusterv1.CreateKey{Key: &clusterv1.SealedKey{Name: name, Dek: id, Sealed: blob}, Kind: kindSoftware,
				Algorithm: string(alg), Public: public, Tenant: resource.Segment(name, "tenants")}})
		if fault.HasReason(err, "dek-rotated") && attempt < 3 {
			continue
		}
		if err != nil {
			return KeyInfo{}, err
		}
		break
	}
	k.mu.Lock()
	k.signers[name] = &software{Signer: key, name: name}
	k.mu.Unlock()
	return KeyInfo{Name: name, Kind: kindSoftware, Algorithm: alg, Public: key.Public()}, nil
}

// Signer returns the signer of a key. The first call opens the key; later ones take a read lock only.
func (k *Keyring) Signer(ctx context.Context, name string) (Signer, error) {
	k.mu.RLock()
	s, ok := k.signers[name]
	k.mu.RUnlock()
	if ok {
		return s, nil
	}
	if !k.Unsealed() {
		return nil, sealed()
	}
	if err := k.CheckResident(ctx, resource.Segment(name, "tenants")); err != nil {
		return nil, err
	}
	var (
		kind         string
		blob, public []byte
	)
	err := k.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		return q.QueryRowContext(ctx, `SELECT kind, sealed, public FROM keys WHERE name = ?`, name).Scan(&kind, &blob, &public)
	})
	if errors.Is(err, sql.ErrNoRows) {
		return nil, fault.New(fault.NotFound, "no-key", "there is no key %.200q", name)
	}
	if err != nil {
		return nil, err
	}
	switch kind {
	case kindSoftware:
		s, err = k.openSoftware(ctx, name, blob, public)
	case kinds[HSM], kinds[Vault]:
		s, err = k.openHeld(name, kind, blob, public)
	default:
		err = fault.New(fault.Unavailable, "key-kind", "key %s is of kind %q, which this controller cannot reach", name, kind)
	}
	if err != nil {
		return nil, err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if kind == kindSoftware {
		id, _, err := split(blob)
		if _, stays := k.deks[id]; err != nil || !stays { // shredded while it was opened
			return nil, wasShredded(scopeOf(name))
		}
	}
	k.signers[name] = s
	return s, nil
}

func newID() string {
	var b [8]byte
	_, _ = rand.Read(b[:]) // never fails (crypto/rand, Go 1.24)
	return hex.EncodeToString(b[:])
}
