// Package tlstickets holds the TLS session ticket keys that all controllers share. An agent can thus resume its session
// at any controller, also after all have restarted. That costs a tenth of a full handshake when thousands of agents
// reconnect.
//
// It refuses to replace a key younger than Fresh, unless the new key is to be the only one. Keys are stored sealed. A
// removed controller cannot open later tickets, and a key is deleted after three rotations.
package tlstickets

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// Turn is the age at which a key is replaced.
	Turn = 12 * time.Hour
	// Fresh is the minimum age at which a key may be replaced. It stops two leaders from both rotating.
	Fresh = Turn / 2
	// keySize is the key length that crypto/tls requires.
	keySize = 32
	// keysKept is the number of stored keys. A ticket stays valid for at least keysKept-1 rotations.
	keysKept = 3
)

// Name is the resource to watch for changes of the keys.
const Name = "system/ticketKeys"

// sealedAs is the associated data of a sealed key.
const sealedAs = "csm session ticket key v1"

// Keyring seals and opens the keys. *keyring.Keyring implements it.
type Keyring interface {
	Unsealed() bool
	Seal(ctx context.Context, aad string, plaintext keyring.Secret) ([]byte, error)
	Open(ctx context.Context, aad string, blob []byte) (keyring.Secret, error)
	// Current reports whether a blob is sealed under the active data encryption key.
	Current(ctx context.Context, blob []byte) (bool, error)
}

// Reader reads the replicated state. *state.Store implements it.
type Reader = state.Viewer

// Tickets holds this controller's copy of the keys.
type Tickets struct {
	read          Reader
	log           state.Log
	ring          Keyring
	clock         clockwork.Clock
	conf          atomic.Pointer[tls.Config]
	asked, shared atomic.Bool
}

// New returns a Tickets without shared keys. Until Load finds one, only this process can resume its sessions.
func New(read Reader, log state.Log, ring Keyring, clock clockwork.Clock) *Tickets {
	t := &Tickets{read: read, log: log, ring: ring, clock: clock}
	t.conf.Store(&tls.Config{})
	return t
}

// Config returns a tls.Config whose EncryptTicket and DecryptTicket use the current keys. Use them as another Config's
// WrapSession and UnwrapSession.
func (t *Tickets) Config() *tls.Config { return t.conf.Load() }

type storedKey struct {
	sealed  []byte
	created time.Time
}

func (t *Tickets) readNewestFirst(ctx context.Context) (out []storedKey, err error) {
	err = t.read.View(ctx, func(ctx context.Context, q state.Querier) error {
		rows, err := q.QueryContext(ctx, `SELECT sealed, create_ms FROM ticket_keys ORDER BY id DESC`)
		if err != nil {
			return err
		}
		defer rows.Close()
		for rows.Next() {
			var r storedKey
			var ms int64
			if err := rows.Scan(&r.sealed, &ms); err != nil {
				return err
			}
			r.created = time.UnixMilli(ms)
			out = append(out, r)
		}
		return rows.Err()
	})
	return out, err
}

// Asked reports whether Load has been called. Until then agents could not resume, so a starting controller lets them
// wait.
func (t *Tickets) Asked() bool { return t.asked.Load() }

// Shared reports whether Load has found a key. Until then, tickets work only with this process.
func (t *Tickets) Shared() bool { return t.shared.Load() }

// Load reads the keys from the state and starts using them.
func (t *Tickets) Load(ctx context.Context) error {
	defer t.asked.Store(true)
	rows, err := t.readNewestFirst(ctx)
	if err != nil || len(rows) == 0 {
		return err
	}
	var keys [][keySize]byte
	defer func() { clear(keys) }()
	for _, r := range rows {
		plain, err := t.ring.Open(ctx, sealedAs, r.sealed)
		if err != nil {
			return err
		}
		if plain.Len() != keySize {
			return fault.New(fault.Internal, "bad-ticket-key", "a session ticket key has %d bytes, not %d", plain.Len(), keySize).
				Do("compare the state of all controllers with `csm status --verify`")
		}
		keys = append(keys, [keySize]byte(plain.Reveal()))
		plain.Zero()
	}
	c := &tls.Config{Time: t.clock.Now}
	c.SetSessionTicketKeys(keys)
	t.conf.Store(c)
	t.shared.Store(true)
	return nil
}

// Turn adds a key if one is due. The leader calls it. After a controller's removal has replaced the data encryption
// key, the new key replaces all others.
func (t *Tickets) Turn(ctx context.Context) error {
	if !t.ring.Unsealed() {
		return nil
	}
	rows, err := t.readNewestFirst(ctx)
	if err != nil {
		return err
	}
	alone := false
	if len(rows) > 0 {
		current, err := t.ring.Current(ctx, rows[0].sealed)
		if err != nil {
			return err
		}
		if alone = !current; current && t.clock.Since(rows[0].created) < Turn {
			return nil
		}
	}
	key := keyring.NewSecret(make([]byte, keySize))
	defer key.Zero()
	if _, err := rand.Read(key.Reveal()); err != nil {
		return fmt.Errorf("tickets: draw a key: %w", err)
	}
	sealed, err := t.ring.Seal(ctx, sealedAs, key)
	if err != nil {
		return err
	}
	_, err = t.log.Propose(ctx,
		state.Proposal{Actor: "system", Reason: "a new session ticket key", Command: &clusterv1.AddTicketKey{Sealed: sealed, Alone: alone}})
	if fault.HasReason(err, "ticket-key-fresh") {
		return nil
	}
	return err
}
