package serverkeys

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/hex"
	"errors"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Offered is a resource that changes whenever a key is offered.
const Offered = "system/offeredKeys"

// A deleted key has an empty value in sealed. Its row stays as a record.
const schema = `
CREATE TABLE offered_keys (
  key_sha256 BLOB NOT NULL PRIMARY KEY,
  tenant TEXT NOT NULL,
  algorithm TEXT NOT NULL,
  actor TEXT NOT NULL,
  request TEXT NOT NULL,
  sealed BLOB NOT NULL,
  create_time INTEGER NOT NULL,
  expire_time INTEGER NOT NULL,
  taken_by TEXT NOT NULL,
  take_time INTEGER NOT NULL,
  deleted_by TEXT NOT NULL,
  delete_time INTEGER NOT NULL,
  revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE UNIQUE INDEX offered_keys_request ON offered_keys (actor, request) WHERE request <> '';
CREATE INDEX offered_keys_present ON offered_keys (tenant, expire_time) WHERE sealed <> x'';
`

// Module registers the table of offered keys and its commands.
func Module() state.Module {
	return state.Module{Name: "handout",
		Redate:     []string{state.Redate("offered_keys", "create_time", "expire_time")},
		Migrations: []state.Migration{{Number: 760, SQL: schema}},
		Commands: func(r *state.Registry) {
			state.Handle(r, offerKey)
			state.Handle(r, takeKey)
			state.Handle(r, discardKey)
			state.Handle(r, expireKeys)
		},
		TenantData: []state.TenantData{{Tables: "offered_keys", Readable: "Who requested a private key, and its hash",
			Protected: "Private keys that wait for download", Kept: "they expire"}},
	}
}

const selectKey = `SELECT key_sha256, tenant, algorithm, actor, create_time, expire_time, taken_by, take_time, deleted_by, delete_time, revision, sealed FROM offered_keys `

// keyRow is a row of offered_keys.
type keyRow struct {
	Key
	sum, sealed []byte
}

func scanKey(s state.Scanner) (r keyRow, err error) {
	var tenant string
	err = s.Scan(&r.sum, &tenant, &r.Algorithm, &r.Actor, state.Millis(&r.CreateTime), state.Millis(&r.ExpireTime), &r.TakenBy,
		state.Millis(&r.TakeTime), &r.DeletedBy, state.Millis(&r.DeleteTime), &r.Revision, &r.sealed)
	r.Name = ledger.KeyName(tenant, hex.EncodeToString(r.sum))
	return r, err
}

func findKey(ctx context.Context, q state.Querier, tenant string, sum []byte) (keyRow, error) {
	r, err := scanKey(q.QueryRowContext(ctx, selectKey+`WHERE key_sha256 = ? AND tenant = ?`, sum, tenant))
	if errors.Is(err, sql.ErrNoRows) {
		return r, fault.New(fault.NotFound, "no-key", "CSM did not make the private key of this certificate, and does not have it").
			Do("it is where the certificate request was made")
	}
	return r, err
}

func offerKey(a *state.Apply, c *clusterv1.OfferKey) (*clusterv1.OfferedKey, error) {
	if len(c.KeySha256) != sha256.Size || len(c.Sealed) == 0 || c.Tenant == "" {
		return nil, fault.New(fault.Invalid, "bad-key", "a key needs its hash, a tenant and sealed bytes")
	}
	if c.Request != "" {
		var sum []byte
		err := a.QueryRow(`SELECT key_sha256 FROM offered_keys WHERE actor = ? AND request = ?`, a.Envelope.Actor, c.Request).Scan(&sum)
		if err == nil || !errors.Is(err, sql.ErrNoRows) {
			return &clusterv1.OfferedKey{KeySha256: sum}, err
		}
	}
	var waiting int
	if err := a.QueryRow(`SELECT count(*) FROM offered_keys WHERE sealed <> x'' AND tenant = ?`, c.Tenant).Scan(&waiting); err != nil {
		return nil, err
	}
	if waiting >= MaxWaiting {
		return nil, fault.New(fault.Exhausted, "too-many-keys", "%d private keys of this tenant wait to be taken", waiting).
			Do("take them with `csm certificate take-key`, or delete them with --discard; keys that are not taken are deleted after %d days",
				int(KeepFor.Hours()/24))
	}
	now := a.Now.UnixMilli()
	_, err := a.Exec(`INSERT INTO offered_keys (key_sha256, tenant, algorithm, actor, request, sealed, create_time, expire_time, taken_by, take_time, deleted_by, delete_time, revision)
		VALUES (?,?,?,?,?,?,?,?,'',0,'',0,?)`, c.KeySha256, c.Tenant, c.Algorithm, a.Envelope.Actor, c.Request, c.Sealed,
		now, a.Now.Add(KeepFor).UnixMilli(), int64(a.Index))
	if err != nil {
		return nil, err
	}
	a.Touch(state.Created, ledger.KeyName(c.Tenant, hex.EncodeToString(c.KeySha256)))
	a.Touch(state.Signalled, Offered)
	return &clusterv1.OfferedKey{KeySha256: c.KeySha256}, nil
}

func takeKey(a *state.Apply, c *clusterv1.TakeKey) (*clusterv1.Empty, error) {
	r, err := findKey(a.Context(), a.Querier(), c.Tenant, c.KeySha256)
	if err != nil {
		return nil, err
	}
	if err := r.checkTakable(a.Envelope.Actor, a.Now); err != nil {
		return nil, err
	}
	if r.TakenBy == "" {
		if _, err := a.Exec(`UPDATE offered_keys SET taken_by = ?, take_time = ?, revision = ? WHERE key_sha256 = ?`,
			a.Envelope.Actor, a.Now.UnixMilli(), int64(a.Index), c.KeySha256); err != nil {
			return nil, err
		}
	}
	touchKey(a, r, c.CertificateSha256)
	return &clusterv1.Empty{}, nil
}

// touchKey names the key and its certificate in the audit entry.
func touchKey(a *state.Apply, r keyRow, certificate []byte) {
	a.Touch(state.Updated, r.Name)
	if len(certificate) == sha256.Size {
		a.Touch(state.Updated, resource.Certificate(resource.Segment(r.Name, "tenants"), hex.EncodeToString(certificate)))
	}
}

func discardKey(a *state.Apply, c *clusterv1.DiscardKey) (*clusterv1.Empty, error) {
	r, err := findKey(a.Context(), a.Querier(), c.Tenant, c.KeySha256)
	if err != nil || !r.DeleteTime.IsZero() {
		return &clusterv1.Empty{}, err
	}
	if r.TakenBy != "" && r.TakenBy != a.Envelope.Actor { // the taker's answer may be in flight, or lost
		return nil, r.checkTakable(a.Envelope.Actor, a.Now)
	}
	touchKey(a, r, c.CertificateSha256)
	return &clusterv1.Empty{}, eraseKey(a, r, a.Envelope.Actor)
}

func eraseKey(a *state.Apply, r keyRow, actor string) error {
	_, err := a.Exec(`UPDATE offered_keys SET sealed = x'', deleted_by = ?, delete_time = ?, revision = ? WHERE key_sha256 = ?`,
		actor, a.Now.UnixMilli(), int64(a.Index), r.sum)
	return err
}

// overdue selects the keys that are due for deletion. ?1 is the current time, and ?2 is that time minus RepeatFor.
const overdue = `WHERE sealed <> x'' AND (taken_by = '' AND expire_time <= ?1 OR taken_by <> '' AND take_time <= ?2)`

func expireKeys(a *state.Apply, _ *clusterv1.ExpireKeys) (*clusterv1.Empty, error) {
	rows, err := state.Collect(a.Context(), a.Querier(), scanKey, selectKey+overdue+` ORDER BY key_sha256 LIMIT 500`,
		a.Now.UnixMilli(), a.Now.Add(-RepeatFor).UnixMilli())
	if err != nil {
		return nil, err
	}
	for _, r := range rows {
		a.Touch(state.Updated, r.Name)
		if err := eraseKey(a, r, ""); err != nil {
			return nil, err
		}
	}
	_, err = a.Exec(`DELETE FROM offered_keys WHERE sealed = x'' AND create_time < ?`, a.SteadyNow().Add(-rememberFor).UnixMilli())
	return &clusterv1.Empty{}, err
}
