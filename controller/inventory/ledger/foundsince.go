package ledger

import "github.com/cassandra-security-manager/csm/controller/platform/state"

// foundSince is the migration that records when a certificate was first found on a node. found_certificates has only
// the time of the node's last changed report. The index gives the inventory its order.
const foundSince = 1001

const foundSinceSchema = `
CREATE TABLE found_since (
  node TEXT NOT NULL,
  sha256 BLOB NOT NULL,
  since_ms INTEGER NOT NULL,
  PRIMARY KEY (node, sha256)
) STRICT, WITHOUT ROWID;
CREATE INDEX found_certificates_expiry ON found_certificates (not_after, sha256, tenant);`

// updateFoundSince makes found_since match the certificates that a node has now.
func updateFoundSince(a *state.Apply, node string) error {
	if !a.InForce(foundSince) {
		return nil
	}
	if _, err := a.Exec(`DELETE FROM found_since WHERE node = ?1
		AND sha256 NOT IN (SELECT sha256 FROM found_certificates WHERE node = ?1)`, node); err != nil {
		return err
	}
	_, err := a.Exec(`INSERT OR IGNORE INTO found_since
		SELECT node, sha256, min(seen_time) FROM found_certificates WHERE node = ? GROUP BY sha256`, node)
	return err
}
