package keyring

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring/pair"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// RotateKEKs asks the named controllers to replace their key encryption keys. If names is empty, it asks all controllers.
func (k *Keyring) RotateKEKs(ctx context.Context, names []string, actor, reason string) error {
	if len(names) == 0 {
		all, err := k.KEKStatuses(ctx)
		if err != nil {
			return err
		}
		for _, s := range all {
			if s.Name != RecoveryRecipient {
				names = append(names, s.Name)
			}
		}
	}
	return k.propose(ctx, state.Proposal{Command: &clusterv1.AskKekRotation{Controllers: names}, Actor: actor, Reason: reason})
}

// SetCustodians names the custodians to whom controllers seal their keys from now on.
func (k *Keyring) SetCustodians(ctx context.Context, c Custodians, actor, reason string) error {
	if err := pair.CheckPublic(c.Public); err != nil {
		return err
	}
	return k.propose(ctx, state.Proposal{Command: &clusterv1.SetCustodians{Set: c.Set, Need: uint32(c.Need),
		Of: uint32(c.Of), Public: c.Public}, Actor: actor, Reason: reason})
}

// ReplaceRecovery replaces the recovery share by the one with this public half. Afterwards the old share opens nothing
// in the current state.
func (k *Keyring) ReplaceRecovery(ctx context.Context, public []byte, actor, reason string) error {
	if !k.Unsealed() {
		return errSealed()
	}
	if err := pair.CheckPublic(public); err != nil {
		return err
	}
	if err := k.propose(ctx,
		state.Proposal{Command: &clusterv1.ReplaceRecoveryKey{Public: public}, Actor: actor, Reason: reason}); err != nil {
		return err
	}
	if err := k.FinishRecovery(ctx, time.Time{}); err != nil {
		return err
	}
	return k.awaitRecovery(ctx)
}

// kekRotation describes a requested change of a recipient's key.
type kekRotation struct {
	asked         time.Time
	next          []byte
	actor, reason string
	// publics holds the recipient's keys that currently wrap data encryption keys.
	publics [][]byte
}

func (k *Keyring) readKEKRotation(ctx context.Context, recipient string) (w kekRotation, err error) {
	err = k.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		err := q.QueryRowContext(ctx, `SELECT asked_ms, next, asked_by, asked_reason FROM keks WHERE recipient = ?`, recipient).
			Scan(state.Millis(&w.asked), &w.next, &w.actor, &w.reason)
		if err != nil && !errors.Is(err, sql.ErrNoRows) {
			return err
		}
		w.publics, err = state.Collect(ctx, q, func(row state.Scanner) (b []byte, err error) { return b, row.Scan(&b) },
			`SELECT DISTINCT recipient_public FROM dek_wraps WHERE recipient = ? ORDER BY recipient_public`, recipient)
		return err
	})
	return w, err
}

// FinishRecovery completes a replacement of the recovery share that began before the given time, or at any time if it
// is zero.
func (k *Keyring) FinishRecovery(ctx context.Context, before time.Time) error {
	w, err := k.readKEKRotation(ctx, RecoveryRecipient)
	if err != nil || w.asked.IsZero() || !before.IsZero() && w.asked.After(before) {
		return err
	}
	if err := k.rewrapTo(ctx, RecoveryRecipient, nil, w.next, w); !fault.HasReason(err, "no-rotation") { // another controller was faster
		return err
	}
	return nil
}

// RenewKEK replaces this controller's key pair if that was requested. After a crash at any point, the next call
// continues.
//
// The old pair stays until this controller's own state has nothing encrypted to it, so that the controller can still
// open its keys if all others are lost. A new pair is never discarded, because a command that encrypts to it may still
// be in flight.
func (k *Keyring) RenewKEK(ctx context.Context) error {
	if !k.Unsealed() {
		return nil
	}
	w, err := k.readKEKRotation(ctx, k.recipient)
	if err != nil {
		return err
	}
	next := k.kek.Next()
	if !w.asked.IsZero() && !w.wrapsOnlyTo(next) {
		if next, err = k.kek.Renew(); err != nil {
			return err
		}
		if err := k.rewrapTo(ctx, k.recipient, k.kek.Public(), next, w); err != nil {
			return err
		}
		if w, err = k.readKEKRotation(ctx, k.recipient); err != nil {
			return err
		}
	}
	if next != nil && w.wrapsOnlyTo(next) {
		return k.kek.Promote()
	}
	return nil
}

// wrapsOnlyTo reports whether all of the recipient's wraps use this public key.
func (w kekRotation) wrapsOnlyTo(public []byte) bool {
	return len(w.publics) == 1 && bytes.Equal(w.publics[0], public)
}

// rewrapAtOnce limits the number of wraps in one RewrapDeks command.
const rewrapAtOnce = 100

func (k *Keyring) rewrapTo(ctx context.Context, recipient string, previous, next []byte, w kekRotation) error {
	for {
		if err := k.Unseal(ctx); err != nil { // load DEKs that other controllers have created
			return err
		}
		var ids []string
		err := k.store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
			// The system's key goes first, because its wrap determines the recipient's current key.
			ids, err = state.Collect(ctx, q, state.Text,
				`SELECT w.dek FROM dek_wraps w JOIN deks d ON d.id = w.dek WHERE w.recipient = ? AND w.recipient_public <> ?
				ORDER BY d.zone = '' AND d.state = 'active' DESC, w.dek`, recipient, next)
			return err
		})
		opened := k.openDEKIDs() // keys of bound tenants are left to their holders
		ids = slices.DeleteFunc(ids, func(id string) bool { _, found := slices.BinarySearch(opened, id); return !found })
		ids = ids[:min(len(ids), rewrapAtOnce)]
		if err != nil || len(ids) == 0 {
			return err
		}
		cmd := &clusterv1.RewrapDeks{Recipient: recipient, Previous: previous}
		if cmd.Wraps, err = k.wrapOpenDEKs(ids, recipient, next); err != nil {
			return err
		}
		r, err := state.Reply[*clusterv1.RewrapDeksReply](ctx, k.log, state.Proposal{Command: cmd, Actor: w.actor, Reason: w.reason})
		if fault.HasReason(err, "dek-rotated") {
			continue
		}
		if err != nil || r.Left == 0 {
			return err
		}
	}
}

func (k *Keyring) wrapOpenDEKs(ids []string, recipient string, public []byte) (out []*clusterv1.DekWrap, err error) {
	k.mu.RLock()
	defer k.mu.RUnlock()
	for _, id := range ids {
		d, ok := k.deks[id]
		if !ok {
			return nil, errUnsealable("data encryption key " + id)
		}
		w, err := wrapDEK(id, d.raw, recipient, public)
		if err != nil {
			return nil, err
		}
		out = append(out, w)
	}
	return out, nil
}
