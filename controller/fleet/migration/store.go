package migration

import (
	"context"
	"encoding/json"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/migration/nodetarget"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// The columns run and member hold JSON. The table is not called migrations, because package state uses that name for
// schema migrations.
const schema = `
CREATE TABLE ring_migrations (
	name TEXT PRIMARY KEY,
	cluster TEXT NOT NULL,
	run TEXT NOT NULL,
	started INTEGER NOT NULL,
	end_ms INTEGER NOT NULL,
	revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE INDEX ring_migrations_cluster ON ring_migrations (cluster, started);
CREATE UNIQUE INDEX ring_migrations_live ON ring_migrations (cluster) WHERE end_ms = 0;
CREATE TABLE migration_members (
	migration TEXT NOT NULL,
	node TEXT NOT NULL,
	member TEXT NOT NULL,
	PRIMARY KEY (migration, node)
) STRICT, WITHOUT ROWID;
`

// keepMigrations is how many migrations of a cluster the state keeps, beside older ones that can still be undone.
const keepMigrations = 10

// Module returns the tables and commands of this package.
func Module() state.Module {
	return state.Module{
		Name: "migration",
		Migrations: []state.Migration{{Number: nodetarget.Since, SQL: schema + nodetarget.Schema,
			Opens: "migrations of running rings to mutual TLS (csm migration)"}},
		Alterations: []state.Alteration{{Number: schemaPeerGates, Opens: "migrations that go back from the settings that the nodes run"},
			{Number: schemaSecure, Opens: "securing a running ring (csm cluster secure)"},
			{Number: schemaLocalLogins, Opens: "logins that survive the loss of one of two nodes (csm cluster secure --add local-logins)"},
			{Number: schemaUndoInOrder, Opens: "rollbacks of several migrations, newest first"},
			{Number: schemaPatches, Opens: "securing a ring in pods by patches of its manifest (csm cluster secure --manifest)"},
			{Number: schemaEachRestart, Opens: "migrations that check the clients before each restart, and follow a ring that grows or shrinks"},
			{Number: schemaOneWatch, Opens: "one quiet period for all canaries, which resume can shorten"},
			{Number: schemaRacks, Opens: "securing by rack, and restarts beside a node that is down (csm cluster secure --by-rack)"}},
		Commands: func(r *state.Registry) {
			state.HandleSince(r, nodetarget.Since, applyStart)
			state.HandleSince(r, nodetarget.Since, applyAdvance)
			state.HandleSince(r, nodetarget.Since, applySet)
			state.HandleSince(r, schemaSecure, applyRoles)
			state.HandleSince(r, schemaRacks, applyFailedLogins)
			state.HandleSince(r, protection.Schema, applyInherit)
			state.HandleSince(r, protection.Schema, applyTakeOver)
		},
		TenantData: []state.TenantData{{Tables: "ring_migrations.name migration_members.node migration_targets.node",
			Readable: "Migrations to mutual TLS, with their reasons"}},
	}
}

func toJSON(v any) string {
	data, _ := json.Marshal(v) // cannot fail for strings, numbers and booleans
	return string(data)
}

// encoded returns the stored form of a run and its members, for comparisons.
func (r *run) encoded() string {
	var b strings.Builder
	b.WriteString(toJSON(r))
	for _, m := range r.members {
		b.WriteString(m.node + toJSON(m))
	}
	return b.String()
}

// readRuns reads the runs that match a condition, newest first.
func readRuns(ctx context.Context, q state.Querier, where string, args ...any) ([]*run, error) {
	if in, err := state.InForce(ctx, q, nodetarget.Since); !in {
		return nil, err
	}
	runs, err := state.Collect(ctx, q, func(row state.Scanner) (*run, error) {
		r, data := &run{}, []byte(nil)
		if err := row.Scan(&r.name, &data, &r.revision); err != nil {
			return nil, err
		}
		return r, json.Unmarshal(data, r)
	}, `SELECT name, run, revision FROM ring_migrations WHERE `+where+` ORDER BY started DESC`, args...)
	for _, r := range runs {
		if err == nil {
			r.members, err = state.Collect(ctx, q, scanMember, `SELECT node, member FROM migration_members WHERE migration = ? ORDER BY node`, r.name)
		}
	}
	return runs, err
}

// readHistory reads the runs of a cluster, newest first. It leaves out the ended ones of a deleted cluster of the same name.
func readHistory(ctx context.Context, q state.Querier, cluster string) ([]*run, error) {
	return readRuns(ctx, q, `cluster = ?1 AND (end_ms = 0 OR end_ms >= (SELECT created_ms FROM clusters WHERE name = ?1))`, cluster)
}

func scanMember(row state.Scanner) (*member, error) {
	m, data := &member{}, []byte(nil)
	if err := row.Scan(&m.node, &data); err != nil {
		return nil, err
	}
	return m, json.Unmarshal(data, m)
}

func readRun(ctx context.Context, q state.Querier, name string) (*run, error) {
	runs, err := readRuns(ctx, q, `name = ?`, name)
	if err != nil {
		return nil, err
	}
	if len(runs) == 0 {
		return nil, errNoMigration(name)
	}
	return runs[0], nil
}

// write stores a run, its members and their targets.
func (r *run) write(a *state.Apply) error {
	if _, err := a.Exec(`INSERT INTO ring_migrations VALUES (?1, ?2, ?3, ?5, ?4, ?5)
		ON CONFLICT (name) DO UPDATE SET run = ?3, end_ms = ?4, revision = ?5`, r.name, r.Spec.Cluster, toJSON(r), r.Ended,
		a.Index); err != nil {
		return err
	}
	stored, err := state.Collect(a.Context(), a.Querier(), state.Text,
		`SELECT node FROM migration_members WHERE migration = ? ORDER BY node`, r.name)
	for _, node := range stored {
		if err == nil && r.member(node) == nil {
			if _, err = a.Exec(`DELETE FROM migration_members WHERE migration = ? AND node = ?`, r.name, node); err == nil {
				err = nodetarget.Write(a, node, nil)
			}
		}
	}
	for _, m := range r.members {
		if err != nil {
			break
		}
		if _, err = a.Exec(`INSERT INTO migration_members VALUES (?1, ?2, ?3)
			ON CONFLICT DO UPDATE SET member = ?3 WHERE member <> ?3`, r.name, m.node, toJSON(m)); err == nil {
			err = nodetarget.Write(a, m.node, r.targetOf(m))
		}
	}
	return err
}

// pruneOldest deletes the oldest migrations of a cluster, to make room for a new one.
func pruneOldest(a *state.Apply, cluster string) error {
	old, err := state.Collect(a.Context(), a.Querier(), state.Text,
		`SELECT name FROM ring_migrations WHERE cluster = ? ORDER BY started DESC LIMIT -1 OFFSET ?`, cluster, keepMigrations-1)
	if err == nil {
		old, err = withoutUndoable(a, cluster, old)
	}
	for _, name := range old {
		for _, rows := range []string{"migration_members WHERE migration", "ring_migrations WHERE name"} {
			if _, err := a.Exec(`DELETE FROM `+rows+` = ?`, name); err != nil {
				return err
			}
		}
		a.Touch(state.Deleted, name)
	}
	return err
}
