// Package hsmlog records what HSMs and Vault do with the keys of CAs. Each signature and each new key gets a record
// with the actor, the CA, the certificate's serial number and the result. The records are part of the replicated state,
// and expire after 90 days.
// The record of a signature is always committed before the certificate is; see keyring.AwaitRecord.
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
	// pruneMore is how many more of the oldest records a command examines than it added, so that pruning keeps up.
	pruneMore = 100
	// maxBatch limits the records in one command.
	maxBatch = 500
)

// Module registers the table of records and its command.
func Module() state.Module {
	return state.Module{
		Name:        "hsm",
		Migrations:  []state.Migration{{Number: 750, SQL: schema}},
		Alterations: []state.Alteration{{Number: 850, SQL: purposesSchema}},
		Commands:    func(r *state.Registry) { state.Handle(r, recordUses) },
		TenantData: []state.TenantData{{Tables: "hsm_uses", Readable: "Uses of keys in HSMs and Vault: key, operation and actor",
			Kept: "old records are pruned"}},
	}
}

func recordUses(a *state.Apply, c *clusterv1.RecordHSMUses) (*clusterv1.Empty, error) {
	if len(c.Uses) == 0 || len(c.Uses) > maxBatch {
		return nil, fault.New(fault.Invalid, "bad-record", "a command records 1 to %d operations", maxBatch)
	}
	for n, u := range c.Uses {
		if _, err := a.Exec(`INSERT INTO hsm_uses VALUES (?,?,?,?,?,?,?,?,?,?,?,?,?)`, int64(a.Index), n, u.TimeMs, u.Token, u.Operation,
			append([]byte{}, u.KeySha256...), u.Mechanism, u.TookUs, u.Problem, u.Actor, u.KeyName, u.Object, u.Serial); err != nil {
			return nil, err
		}
	}
	return &clusterv1.Empty{}, pruneExpired(a, len(c.Uses))
}

// pruneExpired removes expired records after some were added. It reads only the oldest rows, because there may be one
// command per certificate.
func pruneExpired(a *state.Apply, added int) error {
	expired := a.SteadyNow().Add(-keepFor).UnixMilli()
	_, err := a.Exec(`DELETE FROM hsm_uses WHERE (idx, n) IN
		(SELECT idx, n FROM (SELECT idx, n, time FROM hsm_uses ORDER BY idx, n LIMIT ?) WHERE time < ?)`, added+pruneMore, expired)
	return err
}

// Use is one operation of a token.
type Use struct {
	Time                        time.Time
	Token, Operation, Mechanism string
	// KeySHA256 is the SHA-256 of the public key, in hex.
	KeySHA256 string
	Took      time.Duration
	Problem   string
	// Purpose has only the actor in a record whose key_name, object and serial are empty.
	keyring.Purpose
}

// List returns the last operations of a token, the newest first.
func List(ctx context.Context, q state.Querier, token string, limit int) ([]Use, error) {
	return state.Collect(ctx, q, func(row state.Scanner) (u Use, err error) {
		var at, took int64
		var key []byte
		err = row.Scan(&at, &u.Token, &u.Operation, &key, &u.Mechanism, &took, &u.Problem, &u.Actor, &u.Key, &u.Object, &u.Serial)
		u.Time, u.Took, u.KeySHA256 = time.UnixMilli(at).UTC(), time.Duration(took)*time.Microsecond, hex.EncodeToString(key)
		return u, err
	}, `SELECT time, token, operation, key, mechanism, took_us, problem, actor, key_name, object, serial
		FROM hsm_uses WHERE token = ? ORDER BY idx DESC, n DESC LIMIT ?`, token, limit)
}
