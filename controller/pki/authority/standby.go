package authority

import (
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// standbyPeers lists the peer CAs that sign for no store: one whose rotation has not reached its leaves, or was rolled back.
const standbyPeers = `CREATE TABLE standby_peers (name TEXT PRIMARY KEY) STRICT, WITHOUT ROWID;`

// SetStandby says whether a peer CA is kept from signing for stores. Call it only in Apply.
func SetStandby(a *state.Apply, issuer string, standby bool) error {
	statement := `DELETE FROM standby_peers WHERE name = ?`
	if standby {
		statement = `INSERT INTO standby_peers (name) VALUES (?) ON CONFLICT DO NOTHING`
	}

	a.Touch(state.Updated, issuer)
	_, err := a.Exec(statement, issuer)
	return err
}

// RetirePeer stops a peer CA from signing certificates. Call it only in Apply.
func RetirePeer(a *state.Apply, issuer string) error { return setState(a, issuer, Retired) }
