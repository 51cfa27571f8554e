// Package keyring stores private keys. A software key is sealed under a data encryption key (DEK, AES-256-GCM). The DEK
// is wrapped (HPKE) to each controller's key encryption key (KEK), which never leaves that controller, and to one
// offline recovery key. Only sealed bytes and public keys reach the log.
//
// It neither seals nor signs until it has opened a canary with each DEK. It never returns a private key: callers get a
// Signer. The replicated state can be decrypted only with a KEK for which an administrator had the DEK wrapped.
package keyring

import (
	"bytes"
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
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// RecoveryRecipient is the name under which a DEK is wrapped to the offline recovery key.
const RecoveryRecipient = "recovery"

// Store is the part of the state machine that the keyring reads.
type Store interface {
	View(ctx context.Context, fn func(ctx context.Context, q state.Querier) error) error
}

// Signer signs with a key of the keyring. A software signer holds the key in memory. A token or Vault is called for
// each signature and may fail.
type Signer interface {
	crypto.Signer
	// Key returns the key's name in the keyring.
	Key() string
}

// KeyInfo holds the public facts about a key.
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
	// region is where this keyring runs, if known. If only is set, the keyring opens no other scope.
	region, only string
	// holders maps a kind of key to its Holder.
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
	// wrapped and canary are the stored bytes from which the DEK was opened.
	wrapped, canary []byte
}

// New returns a sealed keyring. recipient is the controller's name, or RecoveryRecipient if kek is the recovery share.
func New(store Store, log state.Log, kek *KEK, recipient string) *Keyring {
	return &Keyring{store: store, log: log, kek: kek, recipient: recipient, deks: map[string]dek{},
		signers: map[string]Signer{}, holders: map[string]Holder{}}
}

// Public returns the public half of this controller's KEK. An unsealed controller passes it to WrapFor.
func (k *Keyring) Public() []byte { return k.kek.Public() }

func (k *Keyring) propose(ctx context.Context, p state.Proposal) error {
	switch p.Command.(type) {
	case *clusterv1.CreateKey, *clusterv1.HoldKey:
		p.ID = rand.Text() // a repeated request has generated a different key, so it must not get the first outcome
	}
	_, err := k.log.Propose(ctx, p)
	return err
}

// Initialise creates the first DEK and its canary, wraps it to this controller and to the recovery share, and unseals
// the keyring. A second call fails with reason "keyring-initialised".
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
		w, err := wrapDEK(id, raw, recipient, public)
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

func errSealed() error {
	return fault.New(fault.Unavailable, "sealed",
		"this controller is sealed: no data encryption key is wrapped to it or its key encryption key does not open").
		Do("on an unsealed controller approve this one with `csm system controllers`, then `csm-controller unseal` here")
}

// Unseal loads the DEKs that are wrapped to this controller and checks the canary of each. It fails with reason
// "not-wrapped" if there are none, and "wrong-kek" if one does not open. It may be called again at any time.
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
		if opened[r.id], err = k.openDEK(r.id, r.wrapped, r.canary); err != nil {
			return err
		}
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

// openDEK unwraps a DEK and checks its canary, unless it has done so for the same bytes. Each tenant has a DEK, and each new
// one makes the keyring unseal again.
func (k *Keyring) openDEK(id string, wrapped, canary []byte) (dek, error) {
	k.mu.RLock()
	known, isOpen := k.deks[id]
	k.mu.RUnlock()

	isUnchanged := bytes.Equal(known.wrapped, wrapped) && bytes.Equal(known.canary, canary)
	if isOpen && isUnchanged {
		return known, nil
	}

	raw, err := k.kek.unwrapDEK(id, k.recipient, wrapped)
	if err != nil {
		return dek{}, err
	}
	aead, err := openCanary(id, raw, canary)
	if err != nil {
		return dek{}, err
	}
	return dek{aead: aead, raw: raw, wrapped: wrapped, canary: canary}, nil
}

// Seal encrypts plaintext under the system's active DEK. aad describes the content, and Open needs the same value. The
// result includes the DEK's ID.
func (k *Keyring) Seal(ctx context.Context, aad string, plaintext Secret) ([]byte, error) {
	id, d, err := k.loadActiveDEK(ctx, "")
	if err != nil {
		return nil, err
	}
	return d.seal(id, aad, plaintext.bytes())
}

// Open reverses Seal. It fails with reason "unsealable" if the blob was changed, aad differs or the DEK is unknown.
func (k *Keyring) Open(ctx context.Context, aad string, blob []byte) (Secret, error) {
	id, ciphertext, err := splitBlob(blob)
	if err != nil {
		return Secret{}, err
	}
	d, err := k.loadDEK(ctx, id)
	if err != nil {
		return Secret{}, err
	}
	plain, err := d.aead.Decrypt(ciphertext, []byte(aad))
	if err != nil {
		return Secret{}, errUnsealable(aad)
	}
	return NewSecret(plain), nil
}

// Current reports whether a blob is sealed under the active data encryption key, which is replaced when a controller is removed.
func (k *Keyring) Current(ctx context.Context, blob []byte) (bool, error) {
	id, _, err := splitBlob(blob)
	if err != nil {
		return false, err
	}
	active, _, err := k.loadActiveDEK(ctx, "")
	return id == active, err
}

func errUnsealable(what string) error {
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

func splitBlob(blob []byte) (id string, ciphertext []byte, err error) {
	if len(blob) == 0 || len(blob) < 1+int(blob[0]) {
		return "", nil, errUnsealable("a blob that is too short")
	}
	return string(blob[1 : 1+blob[0]]), blob[1+blob[0]:], nil
}

// loadDEK returns a DEK by ID. If it is not in memory, another controller may have just created it, so loadDEK unseals again.
func (k *Keyring) loadDEK(ctx context.Context, id string) (dek, error) {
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
		return dek{}, errUnsealable("data encryption key " + id)
	}
	return d, nil
}

func (k *Keyring) loadActiveDEK(ctx context.Context, scope string) (string, dek, error) {
	if !k.Unsealed() {
		return "", dek{}, errSealed()
	}
	var id string
	err := k.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		return q.QueryRowContext(ctx, `SELECT id FROM deks WHERE state = 'active' AND zone = ?`, scope).Scan(&id)
	})
	if err != nil {
		return "", dek{}, err
	}
	d, err := k.loadDEK(ctx, id)
	return id, d, err
}

// CreateKey generates a software key, stores it sealed, and caches its signer. The name must never have been used.
func (k *Keyring) CreateKey(ctx context.Context, name string, alg algorithm.Key, actor string) (KeyInfo, error) {
	key, err := algorithm.Generate(alg, rand.Reader)
	if err != nil {
		return KeyInfo{}, err
	}
	return k.storeSoftwareKey(ctx, name, key, actor, "new signing key")
}

// ImportKey stores an existing key, which is either a software key or the result of FindKey. The name must never have
// been used.
func (k *Keyring) ImportKey(ctx context.Context, name string, key crypto.Signer, actor string) (KeyInfo, error) {
	if h, ok := key.(*heldSigner); ok {
		return k.storeHeldKey(ctx, k.newHeld(name, h.kind, h.public, h.reference), actor, "signing key of an imported CA, held by "+h.kind)
	}
	return k.storeSoftwareKey(ctx, name, key, actor, "signing key of an imported CA")
}

// CopyKey stores an existing key under a second name. An issuing CA whose certificate is renewed for the same key
// becomes a new issuer, and each issuer needs its own key name.
func (k *Keyring) CopyKey(ctx context.Context, from, name, actor string) (KeyInfo, error) {
	s, err := k.Signer(ctx, from)
	if err != nil {
		return KeyInfo{}, err
	}
	const reason = "signing key of a renewed certificate"
	switch key := s.(type) {
	case *softwareSigner:
		return k.storeSoftwareKey(ctx, name, key.Signer, actor, reason)
	case *heldSigner:
		reference, err := k.storedReference(ctx, from)
		if err != nil {
			return KeyInfo{}, err
		}
		return k.storeHeldKey(ctx, k.newHeld(name, key.kind, key.public, reference), actor, reason)
	}
	return KeyInfo{}, fault.New(fault.Internal, "key-kind", "key %s is of a kind that cannot be recorded again", from)
}

// storeSoftwareKey seals a key, records it in the state and caches its signer.
func (k *Keyring) storeSoftwareKey(ctx context.Context, name string, key crypto.Signer, actor, reason string) (KeyInfo, error) {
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
		id, d, err := k.ensureActiveDEK(ctx, scopeOf(name))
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
	k.signers[name] = &softwareSigner{Signer: key, name: name}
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
		return nil, errSealed()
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
		id, _, err := splitBlob(blob)
		if _, stays := k.deks[id]; err != nil || !stays { // shredded while it was being opened
			return nil, errShredded(scopeOf(name))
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
