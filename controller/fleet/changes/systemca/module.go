package systemca

import (
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// machine is the state machine with its gates.
type machine struct{ gates Gates }

// Module returns the tables and commands of this package (migrations 718 to 721).
func Module() state.Module { return machine{All()}.module() }

func (m machine) module() state.Module {
	return state.Module{
		Name: "systemca",
		Redate: []string{
			state.Redate("system_rotations", "created_ms"),
			state.Redate("system_rotations", "phase_ms"),
			state.Redate("identity_sightings", "seen_ms"),
		},
		Migrations:  []state.Migration{{Number: 718, SQL: schema}},
		Alterations: []state.Alteration{{Number: 9610}, {Number: 9990}},
		Commands: func(r *state.Registry) {
			state.HandleDecided(r, decideStart, storeResult)
			state.HandleDecided(r, m.decideAdvance, storeResult)
			state.HandleDecided(r, decideControl, storeWithoutReply)
			state.HandleDecided(r, m.decideRetire, storeWithoutReply)
			state.Handle(r, applySaw)
		},
		TenantData: []state.TenantData{{Tables: "identity_sightings system_rotation_exceptions",
			Readable: "Which system CA each agent uses", Kept: "they belong to a rotation of the system's CA"}},
		SystemTables: "system_rotations system_rotation_events",
	}
}

// Times are Unix milliseconds. ended_ms is 0 while a rotation runs, and at most one runs. issuer_before and
// issuer_after are full issuer names.
//
// system_rotation_exceptions is keyed by SPIFFE ID, so a node that joins again is no longer excepted.
//
// identity_sightings holds the sightings since the newest rotation began. identity is a SPIFFE ID, issuer is the leaf's
// issuer (empty if the ledger does not know the leaf), and trusts is a JSON array of SHA-256 sums in hex.
const schema = `
CREATE TABLE system_rotations (
	name TEXT PRIMARY KEY,
	phase TEXT NOT NULL,
	paused INTEGER NOT NULL,
	issuer_before TEXT NOT NULL,
	issuer_after TEXT NOT NULL,
	new_with_old BLOB NOT NULL,
	old_with_new BLOB NOT NULL,
	turn TEXT NOT NULL,
	plan_hash BLOB NOT NULL,
	reason TEXT NOT NULL,
	actor TEXT NOT NULL,
	created_ms INTEGER NOT NULL,
	phase_ms INTEGER NOT NULL,
	ended_ms INTEGER NOT NULL,
	revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TABLE system_rotation_events (
	rotation TEXT NOT NULL,
	idx INTEGER NOT NULL,
	part INTEGER NOT NULL,
	time_ms INTEGER NOT NULL,
	phase TEXT NOT NULL,
	message TEXT NOT NULL,
	actor TEXT NOT NULL,
	PRIMARY KEY (rotation, idx, part)
) STRICT, WITHOUT ROWID;
CREATE TABLE system_rotation_exceptions (
	rotation TEXT NOT NULL,
	identity TEXT NOT NULL,
	reason TEXT NOT NULL,
	actor TEXT NOT NULL,
	PRIMARY KEY (rotation, identity)
) STRICT, WITHOUT ROWID;
CREATE TABLE identity_sightings (
	identity TEXT PRIMARY KEY,
	issuer TEXT NOT NULL,
	leaf_sha256 BLOB NOT NULL,
	trusts TEXT NOT NULL,
	by TEXT NOT NULL,
	seen_ms INTEGER NOT NULL,
	revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
`
