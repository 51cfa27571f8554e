package keyring

import (
	"bytes"
	"context"
	"crypto/subtle"
	"database/sql"
	"errors"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring/pair"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// A row of recovery_shares says that a share, by its public half, was stored or received. sealed is NULL once a person has it.
const shareSchema = `
CREATE TABLE recovery_shares (
  public BLOB PRIMARY KEY,
  sealed BLOB,
  store_ms INTEGER NOT NULL DEFAULT 0
) STRICT, WITHOUT ROWID;
`

// RecoveryName is the resource of the recovery share.
const RecoveryName = KEKs + RecoveryRecipient

// The audit events of a share that waits.
var (
	EventShareStored = events.Type{Name: "recovery-key.store", Severity: events.Low,
		Doc: "The recovery share began to wait on the controllers for a person."}
	EventShareReceived = events.Type{Name: "recovery-key.confirm", Severity: events.Low, Doc: "A person has received the recovery share."}
)

func registerShares(r *state.Registry) {
	state.HandleSince(r, state.Release13, storeShare)
	r.Audit(&clusterv1.StoreRecoveryShare{}, EventShareStored)
	state.HandleSince(r, state.Release13, confirmShare)
	r.Audit(&clusterv1.ConfirmRecoveryShare{}, EventShareReceived)
}

func storeShare(a *state.Apply, c *clusterv1.StoreRecoveryShare) (*clusterv1.Empty, error) {
	bound, err := Bindings(a.Context(), a.Querier())
	if err != nil {
		return nil, err
	}
	if len(bound) > 0 {
		return nil, fault.New(fault.Refused, "tenants-bound", "the recovery share opens bound tenants, so not every controller may hold it")
	}

	_, err = a.Exec(`INSERT INTO recovery_shares (public, sealed, store_ms) VALUES (?, ?, ?) ON CONFLICT DO NOTHING`,
		c.Public, c.Sealed, a.Now.UnixMilli())
	a.Touch(state.Updated, RecoveryName)
	return &clusterv1.Empty{}, err
}

func confirmShare(a *state.Apply, c *clusterv1.ConfirmRecoveryShare) (*clusterv1.Empty, error) {
	_, err := a.Exec(`INSERT INTO recovery_shares (public) VALUES (?) ON CONFLICT DO UPDATE SET sealed = NULL`, c.Public)
	a.Touch(state.Updated, RecoveryName)
	return &clusterv1.Empty{}, err
}

// checkShareNeverStored guards the binding of a tenant. Old logs and backups keep a stored share, and it would open the tenant's keys
// in every region.
func checkShareNeverStored(a *state.Apply) error {
	if !a.InForce(state.Release13) {
		return nil
	}
	public, err := recipientPublic(a, RecoveryRecipient)
	if err != nil {
		return err
	}

	var stored int
	if err := a.QueryRow(`SELECT count(*) FROM recovery_shares WHERE public = ? AND store_ms > 0`, public).Scan(&stored); err != nil {
		return err
	}
	if stored > 0 {
		return fault.New(fault.Refused, "share-was-stored", "controllers in all regions have held the recovery share, which opens every tenant").
			Do("replace it first: `csm key recovery replace --out FILE`")
	}
	return nil
}

func shareContext(public []byte) string { return "recovery share " + Fingerprint(public) }

// StoreShare lets a recovery share wait in the state, sealed, until ConfirmShare. It does nothing if a person has that share.
func (k *Keyring) StoreShare(ctx context.Context, share Secret, actor string) error {
	p, err := pair.ParseShare(share.bytes())
	if err != nil {
		return err
	}
	line, err := p.Share() // a file may have white space around it
	if err != nil {
		return err
	}
	defer clear(line)

	sealed, err := k.Seal(ctx, shareContext(p.Public()), NewSecret(line))
	if err != nil {
		return err
	}
	return k.propose(ctx, state.Proposal{Command: &clusterv1.StoreRecoveryShare{Public: p.Public(), Sealed: sealed}, Actor: actor})
}

// StoreFoundShare is StoreShare for the content of a file. It ignores all but the current share of a system without bound tenants.
func (k *Keyring) StoreFoundShare(ctx context.Context, share Secret) error {
	kek, err := OpenRecovery(share)
	if fault.HasReason(err, "bad-recovery-share") {
		return nil //nolint:nilerr // any file can have the usual name
	}

	var isWanted bool
	err = k.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		return q.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM dek_wraps WHERE recipient = ?1 AND recipient_public = ?2)
			AND NOT EXISTS (SELECT 1 FROM recovery_shares WHERE public = ?2) AND NOT EXISTS (SELECT 1 FROM tenant_bindings)`,
			RecoveryRecipient, kek.Public()).Scan(&isWanted)
	})
	if err != nil || !isWanted {
		return err
	}
	return k.StoreShare(ctx, share, "system")
}

// WaitingShare is a recovery share whose receipt no person has proved.
type WaitingShare struct {
	Public []byte
	Since  time.Time
	sealed []byte
}

// ReadWaitingShare returns the share that waits, or nil. That may be an earlier share, if it was replaced before its receipt.
func (k *Keyring) ReadWaitingShare(ctx context.Context) (w *WaitingShare, err error) {
	err = k.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		if known, err := state.InForce(ctx, q, state.Release13); err != nil || !known {
			return err
		}

		var row WaitingShare
		err := q.QueryRowContext(ctx, `SELECT public, store_ms, sealed FROM recovery_shares WHERE sealed IS NOT NULL ORDER BY store_ms DESC LIMIT 1`).
			Scan(&row.Public, state.Millis(&row.Since), &row.sealed)
		if errors.Is(err, sql.ErrNoRows) {
			return nil
		}
		w = &row
		return err
	})
	return w, err
}

// UnreceivedSince returns since when the share in force has waited, or zero.
func (k *Keyring) UnreceivedSince(ctx context.Context) (time.Time, error) {
	w, err := k.ReadWaitingShare(ctx)
	if err != nil || w == nil {
		return time.Time{}, err
	}

	all, err := k.KEKStatuses(ctx)
	if !slices.ContainsFunc(all, func(s KEKStatus) bool { return bytes.Equal(s.Public, w.Public) }) {
		return time.Time{}, err
	}
	return w.Since, nil
}

// OpenWaitingShare returns the line of the share that waits.
func (k *Keyring) OpenWaitingShare(ctx context.Context) (Secret, error) {
	w, err := k.ReadWaitingShare(ctx)
	if err != nil {
		return Secret{}, err
	}
	if w == nil {
		return Secret{}, fault.New(fault.NotFound, "no-waiting-share", "the controllers do not hold the recovery share: a person has received it").
			Do("if it is lost, make a new one: `csm key recovery replace --out FILE`")
	}
	return k.Open(ctx, shareContext(w.Public), w.sealed)
}

// ConfirmShare deletes the waiting share, if the receipt proves that the caller has it. See pair.Pair.Receipt.
func (k *Keyring) ConfirmShare(ctx context.Context, receipt []byte, actor, reason string, dryRun bool) error {
	share, err := k.OpenWaitingShare(ctx)
	if err != nil {
		return err
	}
	defer share.Zero()

	p, err := pair.ParseShare(share.bytes())
	if err != nil {
		return err
	}
	want, err := p.Receipt()
	if err != nil {
		return err
	}
	if subtle.ConstantTimeCompare(receipt, want) != 1 {
		return fault.New(fault.Refused, "wrong-recovery-share", "this is not the recovery share that waits").
			Do("save that one with `csm key recovery download`")
	}

	if dryRun {
		return nil
	}
	return k.RecordReceipt(ctx, p.Public(), actor, reason)
}

// RecordReceipt notes that a person has the share with this public half, so that it never waits in the state.
func (k *Keyring) RecordReceipt(ctx context.Context, public []byte, actor, reason string) error {
	return k.propose(ctx, state.Proposal{Command: &clusterv1.ConfirmRecoveryShare{Public: public}, Actor: actor, Reason: reason})
}
