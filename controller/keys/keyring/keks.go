package keyring

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring/pair"
	"github.com/cassandra-security-manager/csm/controller/keys/shamir"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// A row of keks holds a controller's last report about its key, and any pending rotation request. It never holds the
// key. The column next is the public half of the next recovery share. A controller keeps its own next key in its file.
const renewalSchema = `
CREATE TABLE keks (
  recipient TEXT PRIMARY KEY,
  seals TEXT NOT NULL DEFAULT '',
  custodians TEXT NOT NULL DEFAULT '',
  sealed_ms INTEGER NOT NULL DEFAULT 0,
  have INTEGER NOT NULL DEFAULT 0,
  need INTEGER NOT NULL DEFAULT 0,
  problem TEXT NOT NULL DEFAULT '',
  next BLOB,
  asked_ms INTEGER NOT NULL DEFAULT 0,
  asked_by TEXT NOT NULL DEFAULT '',
  asked_reason TEXT NOT NULL DEFAULT '',
  renewed_ms INTEGER NOT NULL DEFAULT 0
) STRICT, WITHOUT ROWID;
CREATE TABLE custodians (
  id INTEGER PRIMARY KEY CHECK (id = 1),
  share_set TEXT NOT NULL,
  need INTEGER NOT NULL,
  total INTEGER NOT NULL,
  public BLOB NOT NULL,
  create_ms INTEGER NOT NULL
) STRICT;
`

// KEKs and DEKs are the collections of key encryption keys and data encryption keys. CustodiansName is the resource
// that names the custodians.
const (
	KEKs           = "system/keks/"
	DEKs           = "system/deks/"
	CustodiansName = "system/custodians"
)

func setCustodians(a *state.Apply, c *clusterv1.SetCustodians) (*clusterv1.Empty, error) {
	if c.Set == "" || c.Need < 2 || c.Of < c.Need || c.Of > shamir.MaxShares || len(c.Public) == 0 || len(c.Public) > pair.MaxPublic {
		return nil, fault.New(fault.Invalid, "bad-custodians",
			"custodians need a set of shares, at least 2 of at most %d, and a public key", shamir.MaxShares)
	}
	_, err := a.Exec(`INSERT OR REPLACE INTO custodians (id, share_set, need, total, public, create_ms) VALUES (1, ?, ?, ?, ?, ?)`,
		c.Set, c.Need, c.Of, c.Public, a.Now.UnixMilli())
	a.Touch(state.Updated, CustodiansName)
	return &clusterv1.Empty{}, err
}

// giveShare records how many shares a controller has received, but never the share. A rejected share is audited as a
// refused command.
func giveShare(a *state.Apply, c *clusterv1.GiveCustodianShare) (*clusterv1.Empty, error) {
	if c.RefusedReason != "" {
		return nil, fault.New(fault.Refused, c.RefusedReason, "%s", c.RefusedMessage)
	}
	_, err := a.Exec(`UPDATE keks SET have = ?, need = ? WHERE recipient = ?`, c.Have, c.Need, c.Controller)
	a.Touch(state.Updated, KEKs+c.Controller)
	return &clusterv1.Empty{}, err
}

func reportKEK(a *state.Apply, c *clusterv1.ReportKek) (*clusterv1.Empty, error) {
	if c.Controller == "" || c.Controller == RecoveryRecipient {
		return nil, fault.New(fault.Invalid, "bad-report", "%.63q is not a controller", c.Controller)
	}
	var since int64
	err := a.QueryRow(`SELECT sealed_ms FROM keks WHERE recipient = ?`, c.Controller).Scan(&since)
	if err != nil && !errors.Is(err, sql.ErrNoRows) {
		return nil, err
	}
	switch {
	case !c.Sealed:
		since = 0
	case since == 0:
		since = a.Now.UnixMilli()
	}
	_, err = a.Exec(`INSERT INTO keks (recipient, seals, custodians, sealed_ms, have, need, problem) VALUES (?, ?, ?, ?, ?, ?, ?)
		ON CONFLICT (recipient) DO UPDATE SET seals = excluded.seals, custodians = excluded.custodians, sealed_ms = excluded.sealed_ms, have = excluded.have, need = excluded.need, problem = excluded.problem`,
		c.Controller, strings.Join(c.Seals, " "), c.Custodians, since, c.Have, c.Need, c.Problem)
	a.Touch(state.Updated, KEKs+c.Controller)
	return &clusterv1.Empty{}, err
}

func askRotation(a *state.Apply, c *clusterv1.AskKekRotation) (*clusterv1.Empty, error) {
	for _, name := range c.Controllers {
		var n int
		if err := a.QueryRow(`SELECT count(*) FROM dek_wraps WHERE recipient = ?`, name).Scan(&n); err != nil {
			return nil, err
		}
		if n == 0 || name == RecoveryRecipient {
			return nil, fault.New(fault.NotFound, "no-kek", "there is no controller %.63q that can open the data encryption keys", name).
				Do("see `csm key kek list`")
		}
	}
	for _, name := range c.Controllers {
		if err := insertRotationRequest(a, name, nil); err != nil {
			return nil, err
		}
	}
	return &clusterv1.Empty{}, nil
}

func insertRotationRequest(a *state.Apply, recipient string, next []byte) error {
	_, err := a.Exec(`INSERT INTO keks (recipient, next, asked_ms, asked_by, asked_reason) VALUES (?, ?, ?, ?, ?)
		ON CONFLICT (recipient) DO UPDATE SET next = excluded.next, asked_ms = excluded.asked_ms, asked_by = excluded.asked_by, asked_reason = excluded.asked_reason`,
		recipient, next, a.Now.UnixMilli(), a.Envelope.GetActor(), a.Envelope.GetReason())
	a.Touch(state.Updated, KEKs+recipient)
	return err
}

func replaceRecovery(a *state.Apply, c *clusterv1.ReplaceRecoveryKey) (*clusterv1.Empty, error) {
	if len(c.Public) == 0 || len(c.Public) > pair.MaxPublic {
		return nil, fault.New(fault.Invalid, "bad-kek", "the recovery share needs a public key")
	}
	now, err := recipientPublic(a, RecoveryRecipient)
	if err != nil {
		return nil, err
	}
	if bytes.Equal(now, c.Public) {
		return nil, fault.New(fault.Conflict, "same-share", "this is the present recovery share").
			Do("make a new one: `csm key recovery replace --out FILE`")
	}
	return &clusterv1.Empty{}, insertRotationRequest(a, RecoveryRecipient, c.Public)
}

// rewrapDeks replaces one recipient's wraps, and the last one completes the rotation. It changes only wraps to the
// previous key, so a delayed command cannot bring back a discarded key.
func rewrapDeks(a *state.Apply, c *clusterv1.RewrapDeks) (*clusterv1.RewrapDeksReply, error) {
	var asked int64
	var next []byte
	err := a.QueryRow(`SELECT asked_ms, next FROM keks WHERE recipient = ?`, c.Recipient).Scan(&asked, &next)
	if err != nil && !errors.Is(err, sql.ErrNoRows) {
		return nil, err
	}
	recovery := c.Recipient == RecoveryRecipient
	if len(c.Wraps) == 0 || asked == 0 {
		return nil, fault.New(fault.Stale, "no-rotation", "the key encryption key of %s is not being replaced", c.Recipient)
	}
	public := c.Wraps[0].RecipientPublic
	if recovery && !bytes.Equal(public, next) {
		return nil, fault.New(fault.Stale, "kek-changed", "the recovery share was replaced once more meanwhile")
	}
	for _, w := range c.Wraps {
		var now []byte
		err := a.QueryRow(`SELECT recipient_public FROM dek_wraps WHERE dek = ? AND recipient = ?`, w.Dek, c.Recipient).Scan(&now)
		if errors.Is(err, sql.ErrNoRows) {
			return nil, fault.New(fault.Stale, "dek-rotated", "the data encryption key %.64q is gone", w.Dek).Do("try again")
		}
		if err != nil {
			return nil, err
		}
		if w.Recipient != c.Recipient || !bytes.Equal(w.RecipientPublic, public) ||
			!recovery && !bytes.Equal(now, c.Previous) && !bytes.Equal(now, public) {
			return nil, fault.New(fault.Refused, "kek-changed", "%s has another key encryption key", c.Recipient)
		}
	}
	for _, w := range c.Wraps {
		if err := insertWrap(a, w); err != nil {
			return nil, err
		}
	}
	return endRotation(a, c.Recipient, public)
}

func endRotation(a *state.Apply, recipient string, public []byte) (*clusterv1.RewrapDeksReply, error) {
	system, err := recipientPublic(a, recipient)
	if err != nil {
		return nil, err
	}
	if recipient != RecoveryRecipient && bytes.Equal(system, public) {
		if err := members.SetKEK(a, recipient, public); err != nil {
			return nil, err
		}
	}
	out := &clusterv1.RewrapDeksReply{}
	if err := a.QueryRow(`SELECT count(*) FROM dek_wraps WHERE recipient = ? AND recipient_public <> ?`, recipient, public).
		Scan(&out.Left); err != nil {
		return nil, err
	}
	if out.Left == 0 {
		if _, err := a.Exec(`UPDATE keks SET next = NULL, asked_ms = 0, renewed_ms = ? WHERE recipient = ?`,
			a.Now.UnixMilli(), recipient); err != nil {
			return nil, err
		}

		// The problem of an earlier attempt must not outlast the rotation. A controller that still has one reports it again.
		if _, err := a.Exec(`UPDATE keks SET problem = '' WHERE recipient = ?`, recipient); err != nil {
			return nil, err
		}
	}
	a.Touch(state.Updated, KEKs+recipient)
	return out, nil
}

// recipientPublic returns the recipient's public key that wraps the system's active data encryption key, or nil. That
// key counts as the recipient's current one.
func recipientPublic(a *state.Apply, recipient string) (public []byte, err error) {
	err = a.QueryRow(`SELECT w.recipient_public FROM dek_wraps w JOIN deks d ON d.id = w.dek WHERE w.recipient = ? AND d.zone = '' AND d.state = 'active'`,
		recipient).
		Scan(&public)
	if errors.Is(err, sql.ErrNoRows) {
		return nil, nil
	}
	return public, err
}

// KEKStatus describes the key encryption key of a controller, or the recovery share.
type KEKStatus struct {
	// Name is the controller's name, or RecoveryRecipient.
	Name string
	// Public is the key to which the system's data encryption key is wrapped.
	Public []byte
	// Seals lists the kinds of seal, and Custodians the set of shares. Both are empty until the controller reports
	// them.
	Seals      []string
	Custodians string
	// SealedSince is zero while the key is open. While it is sealed, Have of the Need required shares have been given.
	SealedSince time.Time
	Have, Need  int
	Problem     string
	// Asked is when a new key pair was requested, or zero if no request is open.
	Asked                time.Time
	AskedBy, AskedReason string
	// Renewed is when the key was last replaced.
	Renewed time.Time
}

// KEKStatuses returns the status of the recovery share and of each controller that can open the data encryption keys,
// sorted by name.
func (k *Keyring) KEKStatuses(ctx context.Context) ([]KEKStatus, error) {
	return state.Read(ctx, k.store, ReadKEKStatuses)
}

// ReadKEKStatuses is KEKStatuses inside an open transaction.
func ReadKEKStatuses(ctx context.Context, q state.Querier) ([]KEKStatus, error) {
	return state.Collect(ctx, q, scanKEK,
		`SELECT w.recipient, w.recipient_public, coalesce(k.seals, ''), coalesce(k.custodians, ''), coalesce(k.sealed_ms, 0), coalesce(k.have, 0), coalesce(k.need, 0),
			coalesce(k.problem, ''), coalesce(k.asked_ms, 0), coalesce(k.asked_by, ''), coalesce(k.asked_reason, ''), coalesce(k.renewed_ms, 0)
			FROM dek_wraps w JOIN deks d ON d.id = w.dek LEFT JOIN keks k ON k.recipient = w.recipient WHERE d.zone = '' AND d.state = 'active' ORDER BY w.recipient`)
}

func scanKEK(row state.Scanner) (s KEKStatus, err error) {
	var seals string
	err = row.Scan(&s.Name, &s.Public, &seals, &s.Custodians, state.Millis(&s.SealedSince), &s.Have, &s.Need, &s.Problem,
		state.Millis(&s.Asked), &s.AskedBy, &s.AskedReason, state.Millis(&s.Renewed))
	s.Seals = strings.Fields(seals)
	return s, err
}

// NamedCustodians returns the custodians to whom controllers seal their keys, and when they were named. It returns zero
// values if there are none.
func (k *Keyring) NamedCustodians(ctx context.Context) (c Custodians, since time.Time, err error) {
	err = k.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		var ms int64
		err := q.QueryRowContext(ctx, `SELECT share_set, need, total, public, create_ms FROM custodians`).
			Scan(&c.Set, &c.Need, &c.Of, &c.Public, &ms)
		since = state.Time(ms)
		if errors.Is(err, sql.ErrNoRows) {
			return nil
		}
		return err
	})
	return c, since, err
}
