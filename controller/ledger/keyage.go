package ledger

import (
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// key_ages remembers when a key was first certified, after that certificate was archived.
// A row exists only while the tenant has a certificate for the key in the state.
const keyAgesSchema = `
CREATE TABLE key_ages (
  key_sha256 BLOB NOT NULL,
  tenant TEXT NOT NULL,
  not_before INTEGER NOT NULL,
  PRIMARY KEY (key_sha256, tenant)
) STRICT;`

// KeySinceSQL is the start of the tenant's first certificate for the key of the row c of certificates.
const KeySinceSQL = `min(
	(SELECT k.not_before FROM certificates k WHERE k.key_sha256 = c.key_sha256 AND +k.tenant = c.tenant ORDER BY k.seq LIMIT 1),
	coalesce((SELECT a.not_before FROM key_ages a WHERE a.key_sha256 = c.key_sha256 AND a.tenant = c.tenant), c.not_before))`

// keepKeyAge runs after a certificate has left the state.
func keepKeyAge(a *state.Apply, tenant string, key []byte, notBefore int64) error {
	if len(key) == 0 {
		return nil
	}

	var inUse bool
	err := a.QueryRow(`SELECT EXISTS (SELECT 1 FROM certificates WHERE key_sha256 = ? AND +tenant = ?)`, key, tenant).Scan(&inUse)
	switch {
	case err != nil:
		return fmt.Errorf("look for further certificates of a key: %w", err)
	case inUse:
		_, err = a.Exec(`INSERT INTO key_ages VALUES (?, ?, ?) ON CONFLICT DO UPDATE SET not_before = min(not_before, excluded.not_before)`,
			key, tenant, notBefore)
	default:
		_, err = a.Exec(`DELETE FROM key_ages WHERE key_sha256 = ? AND tenant = ?`, key, tenant)
	}
	return err
}
