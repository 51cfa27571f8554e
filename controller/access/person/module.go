// Package person knows which accounts are one person, and which credentials a person has made.
//
// It keeps one invariant: a subject that is stored anywhere means the account that had this name when it was stored. The
// command that renames or deletes a user therefore changes every such place, through Holdings.
package person

import (
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

const tables = `
CREATE TABLE person_links (
	subject TEXT NOT NULL PRIMARY KEY,
	-- The same number for all accounts of a person.
	person INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE INDEX person_links_person ON person_links (person);
CREATE TABLE credential_makers (
	name TEXT NOT NULL,
	maker TEXT NOT NULL,
	collection TEXT NOT NULL,
	PRIMARY KEY (name, maker)
) STRICT, WITHOUT ROWID;`

// Module returns the tables. It records the makers of the given kinds, and needs the tables of package login.
func Module(kinds Kinds) state.Module {
	return state.Module{
		Name: "person",
		Migrations: []state.Migration{{Number: 9510, SQL: tables},
			{Number: 10298, SQL: originsTable, Opens: "join tokens, links and API keys end with the person from whom they come"}},
		Commands: func(r *state.Registry) { r.OnCreate(kinds.recordCreation) },
		TenantData: []state.TenantData{{Tables: "credential_makers.name", Readable: "Which user made which credential"},
			{Tables: "credential_origins.name", Readable: "With which person a credential ends"}},
		SystemTables: "person_links",
		AccessTables: "person_links",
	}
}
