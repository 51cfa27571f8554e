// Package hsmlog keeps a record of what HSMs and Vault did with the keys of CAs: each signature and each new key, with its
// actor, its CA, the serial number of the certificate and the result. The records are part of the replicated state, and
// expire after 90 days.
//
// Its invariant: the record of a signature is committed before the certificate is (keyring.AwaitRecord).
package hsmlog

import (
	"context"
	"encoding/hex"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// From schema Records on, uses are recorded.
const Records = 750

// From schema purposes on, a record names the CA and the certificate.
const purposes = 850

const purposesSchema = `
ALTER TABLE hsm_uses ADD COLUMN key_name TEXT NOT NULL DEFAULT '';
ALTER TABLE hsm_uses ADD COLUMN object TEXT NOT NULL DEFAULT '';
ALTER TABLE hsm_uses ADD COLUMN serial TEXT NOT NULL DEFAULT '';
`

const schema = `
CREATE TABLE hsm_uses (
  idx INTEGER NOT NULL,
  n INTEGER NOT NULL,
  time INTEGER NOT NULL,
  token TEXT NOT NULL,
  operation TEXT NOT NULL,
  key BLOB NOT NULL,
  mechanism TEXT NOT NULL,
  took_us INTEGER NOT NULL,
  problem TEXT NOT NULL,
  actor TEXT NOT NULL,
  PRIMARY KEY (idx, n)
) STRICT, WITHOUT ROWID;
`

const (
	// keepFor is how long a record stays.
	keepFor = 90 * 24 * time.Hour
	// pruneAtMost limits what one command deletes. It exceeds what a command adds, so that pruning keeps up.
	pruneAtMost = 2 * atMost
	// pruneMore is how many more records than it added a command looks at, since the alteration purposes.
	pruneMore = 100
	// atMost bounds the records of one command.
	atMost = 500
)

// Module is the table and its command.
func Module() state.Module {
	return state.Module{
		Name:       "hsm",
		Migrations: []state.Migration{{Number: Records, SQL: schema, Opens: "records of what HSMs sign"}},
		Alterations: []state.Alteration{
			{Number: purposes, SQL: purposesSchema, Opens: "records of HSMs and Vault that name the CA and the certificate"},
		},
		Commands: func(r *state.Registry) { state.HandleSince(r, Records, record) },
		TenantData: []state.TenantData{{Tables: "hsm_uses", Readable: "Uses of keys in HSMs and Vault: key, operation and actor",
			Kept: "old records are pruned"}},
	}
}

func record(a *state.Apply, c *clusterv1.RecordHSMUses) (*clusterv1.Empty, error) {
	if len(c.Uses) == 0 || len(c.Uses) > atMost {
		return nil, fault.New(fault.Invalid, "bad-record", "a command records 1 to %d operations", atMost)
	}
	for n, u := range c.Uses {
		insert := `INSERT INTO hsm_uses VALUES (?,?,?,?,?,?,?,?,?,?)`
		values := []any{int64(a.Index), n, u.TimeMs, u.Token, u.Operation, append([]byte{}, u.KeySha256...), u.Mechanism, u.TookUs,
			u.Problem, u.Actor}
		if a.InForce(purposes) {
			insert = `INSERT INTO hsm_uses VALUES (?,?,?,?,?,?,?,?,?,?,?,?,?)`
			values = append(values, u.KeyName, u.Object, u.Serial)
		}
		if _, err := a.Exec(insert, values...); err != nil {
			return nil, err
		}
	}
	return &clusterv1.Empty{}, prune(a, len(c.Uses))
}

// prune removes expired records after some were added.
func prune(a *state.Apply, added int) (err error) {
	expired := a.Now.Add(-keepFor).UnixMilli()
	if a.InForce(purposes) { // it reads only the oldest rows: there may be a command for each certificate
		_, err = a.Exec(`DELETE FROM hsm_uses WHERE (idx, n) IN
			(SELECT idx, n FROM (SELECT idx, n, time FROM hsm_uses ORDER BY idx, n LIMIT ?) WHERE time < ?)`, added+pruneMore, expired)
		return err
	}
	_, err = a.Exec(`DELETE FROM hsm_uses WHERE (idx, n) IN (SELECT idx, n FROM hsm_uses WHERE time < ? ORDER BY idx, n LIMIT ?)`,
		expired, pruneAtMost)
	return err
}

// Use is one operation of a token.
type Use struct {
	Time                        time.Time
	Token, Operation, Mechanism string
	// KeySHA256 is that of the public key, in hex.
	KeySHA256 string
	Took      time.Duration
	Problem   string
	// Purpose has only the actor in a record from before the alteration.
	keyring.Purpose
}

// List returns the last operations of a token, the newest first.
func List(ctx context.Context, q state.Querier, token string, limit int) ([]Use, error) {
	named, err := state.InForce(ctx, q, purposes)
	if err != nil {
		return nil, err
	}
	purpose := `'', '', ''`
	if named {
		purpose = `key_name, object, serial`
	}
	return state.Collect(ctx, q, func(row state.Scanner) (u Use, err error) {
		var at, took int64
		var key []byte
		err = row.Scan(&at, &u.Token, &u.Operation, &key, &u.Mechanism, &took, &u.Problem, &u.Actor, &u.Key, &u.Object, &u.Serial)
		u.Time, u.Took, u.KeySHA256 = time.UnixMilli(at).UTC(), time.Duration(took)*time.Microsecond, hex.EncodeToString(key)
		return u, err
	}, `SELECT time, token, operation, key, mechanism, took_us, problem, actor, `+purpose+`
		FROM hsm_uses WHERE token = ? ORDER BY idx DESC, n DESC LIMIT ?`, token, limit)
}
