package ledger

import (
	"context"
	"database/sql"
	"errors"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// compromisedSchema is a separate table, so that a key stays blocked after its revoked certificate leaves the ledger.
const compromisedSchema = `
CREATE TABLE compromised_keys (
  key_sha256 BLOB PRIMARY KEY,
  time INTEGER NOT NULL
) WITHOUT ROWID;
`

// BlockedKeys is the alteration that stops issuance for keys that were revoked as compromised.
const BlockedKeys = 411

// blockKeys blocks the keys that were revoked before the alteration: with keyCompromise (1), or for a CA's own key with
// cACompromise (2).
const blockKeys = `
INSERT INTO compromised_keys (key_sha256, time)
  SELECT key_sha256, min(revoke_time) FROM certificates
  WHERE ` + revokedAsCompromised + `
  GROUP BY key_sha256 ORDER BY key_sha256
`

const revokedAsCompromised = `state = 'revoked' AND state <> 'active' AND key_sha256 <> x'' AND ` +
	`(reason = 1 OR reason = 2 AND template IN ('root', 'issuer'))`

// UnblockedKeys counts the compromised keys that can still get certificates because BlockedKeys is not in force.
func UnblockedKeys(ctx context.Context, q state.Querier) (n int, err error) {
	if blocked, err := state.InForce(ctx, q, BlockedKeys); err != nil || blocked {
		return 0, err
	}
	err = q.QueryRowContext(ctx, `SELECT count(DISTINCT key_sha256) FROM certificates WHERE `+revokedAsCompromised).Scan(&n)
	return n, err
}

// Compromises reports whether this reason means that the key of a certificate with the given template is compromised.
// cACompromise refers to the CA's key, so on a leaf it says nothing about the leaf's own key.
func (r Reason) Compromises(template string) bool {
	return r == KeyCompromise || r == CACompromise && (template == "root" || template == "issuer")
}

// settle completes a revocation: it blocks the key if it is compromised, and notifies watchers.
func (r revocable) settle(a *state.Apply, name string, why Reason) error {
	a.KeepTime() // revocation lists are dated by it
	if a.InForce(BlockedKeys) && why.Compromises(r.template) && len(r.key) > 0 {
		if _, err := a.Exec(`INSERT INTO compromised_keys (key_sha256, time) VALUES (?, ?) ON CONFLICT DO NOTHING`, r.key,
			a.Now.UnixMilli()); err != nil {
			return err
		}
	}
	a.Touch(state.Updated, name)
	a.Touch(state.Signalled, r.issuer+"/crls")
	return nil
}

// checkKey refuses a key that was revoked as compromised, for every requester and kind of certificate.
func checkKey(a *state.Apply, key []byte) error {
	some, err := state.Recall(a, "compromised keys", func() (some bool, err error) {
		err = a.QueryRow(`SELECT EXISTS (SELECT 1 FROM compromised_keys)`).Scan(&some)
		return some, err
	})
	if err != nil || !some {
		return err
	}
	var at int64
	err = a.QueryRow(`SELECT time FROM compromised_keys WHERE key_sha256 = ?`, key).Scan(&at)
	if errors.Is(err, sql.ErrNoRows) {
		return nil
	}
	if err != nil {
		return err
	}
	return fault.New(fault.Refused, "key-compromised", "this key was revoked as compromised at %s and gets no new certificate",
		state.Time(at).Format(time.RFC3339)).
		Do("make a new key pair and request the certificate with it")
}
