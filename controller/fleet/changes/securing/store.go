package securing

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing/nodetarget"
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
		Name:       "migration",
		Migrations: []state.Migration{{Number: 1140, SQL: schema + nodetarget.Schema}},
		Alterations: []state.Alteration{{Number: 9670}, {Number: 9750}, {Number: 9960}, {Number: 9975},
			{Number: 10020}, {Number: 10040}, {Number: 10060}, {Number: 10070}},
		Commands: func(r *state.Registry) {
			state.HandleDecided(r, decideStart, storeResult)
			state.HandleDecided(r, decideAdvance, storeResult)
			state.HandleDecided(r, decideSet, storeResult)
			state.HandleDecided(r, decideRoles, storeResult)
			state.HandleDecided(r, decideFailedLogins, storeResult)
			state.HandleDecided(r, decideInherit, storeResult)
			state.HandleDecided(r, decideTakeOver, storeResult)
		},
		TenantData: []state.TenantData{{Tables: "ring_migrations.name migration_members.node migration_targets.node",
			Readable: "Migrations to mutual TLS, with their reasons"}},
	}
}

func toJSON(v any) string {
	data, _ := json.Marshal(v) // cannot fail for strings, numbers and booleans
	return string(data)
}

// changesBy reports whether advance would change the run. It changes r, which must be a copy.
func (r *run) changesBy(f facts) bool {
	before := toJSON(r)
	r.advance(f)
	return toJSON(r) != before || !slices.EqualFunc(r.members, r.stored, func(a *member, b member) bool { return *a == b })
}

// readRuns reads the runs that match a condition, newest first.
func readRuns(ctx context.Context, q state.Querier, where string, args ...any) ([]*run, error) {
	runs, err := readBareRuns(ctx, q, where, args...)
	for _, r := range runs {
		if err == nil {
			err = r.readMembers(ctx, q)
		}
	}
	return runs, err
}

// readBareRuns is readRuns without their members.
func readBareRuns(ctx context.Context, q state.Querier, where string, args ...any) ([]*run, error) {
	return state.Collect(ctx, q, func(row state.Scanner) (*run, error) {
		r, data := &run{}, []byte(nil)
		if err := row.Scan(&r.name, &data, &r.revision); err != nil {
			return nil, err
		}
		return r, json.Unmarshal(data, r)
	}, `SELECT name, run, revision FROM ring_migrations WHERE `+where+` ORDER BY started DESC`, args...)
}

// readMembers decodes each distinct row once, because most members of a large ring are equal.
func (r *run) readMembers(ctx context.Context, q state.Querier) (err error) {
	decoded := map[string]member{}

	r.members, err = state.Collect(ctx, q, func(row state.Scanner) (*member, error) {
		var node, data string
		if err := row.Scan(&node, &data); err != nil {
			return nil, err
		}

		m, isDecoded := decoded[data]
		if !isDecoded {
			if err := json.Unmarshal([]byte(data), &m); err != nil {
				return nil, fmt.Errorf("decode the member %s: %w", node, err)
			}
			decoded[data] = m
		}

		m.node = node
		return &m, nil
	}, `SELECT node, member FROM migration_members WHERE migration = ? ORDER BY node`, r.name)

	r.stored = r.copyMembers()
	return err
}

func (r *run) copyMembers() []member {
	members := make([]member, len(r.members))
	for i, m := range r.members {
		members[i] = *m
	}
	return members
}

// readHistory reads the runs of a cluster, newest first. It leaves out the ended ones of a deleted cluster of the same name.
func readHistory(ctx context.Context, q state.Querier, cluster string) ([]*run, error) {
	return readRuns(ctx, q, `cluster = ?1 AND (end_ms = 0 OR end_ms >= (SELECT created_ms FROM clusters WHERE name = ?1))`, cluster)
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

// chooseOldest returns the migrations of a cluster to delete, to make room for a new one.
func chooseOldest(in *state.Deciding, cluster string) ([]string, error) {
	old, err := state.Collect(in.Context(), in.Querier(), state.Text,
		`SELECT name FROM ring_migrations WHERE cluster = ? ORDER BY started DESC LIMIT -1 OFFSET ?`, cluster, keepMigrations-1)
	if err == nil {
		old, err = withoutUndoable(in, cluster, old)
	}

	for _, name := range old {
		in.Touch(state.Deleted, name)
	}
	return old, err
}
