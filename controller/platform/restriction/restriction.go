// Package restriction stores the level from which each freeze, suspension of a node and legal hold was placed. It refuses
// a command that would end or replace one from a lower level. The restrictions themselves belong to other packages.
package restriction

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// until_ms is 0 for a restriction without an end.
const schema = `
CREATE TABLE restriction_levels (
	name TEXT NOT NULL,
	kind TEXT NOT NULL,
	scope INTEGER NOT NULL,
	officer INTEGER NOT NULL,
	until_ms INTEGER NOT NULL,
	PRIMARY KEY (name, kind)
) STRICT, WITHOUT ROWID;`

// Module returns the table.
func Module() state.Module {
	return state.Module{
		Name:       "restriction",
		Migrations: []state.Migration{{Number: 9520, SQL: schema}},
		TenantData: []state.TenantData{{Tables: "restriction_levels.name", Readable: "The levels of freezes, suspensions and legal holds"}},
	}
}

// Within returns the restrictions with a stored level that are in force on a name or below it.
func Within(ctx context.Context, q state.Querier, name string, now time.Time) ([]Restriction, error) {
	return selectInForce(ctx, q, `name = ?1 OR `+state.Below("name"), name, now.UnixMilli())
}

func selectInForce(ctx context.Context, q state.Querier, where string, args ...any) ([]Restriction, error) {
	return state.Collect(ctx, q, func(row state.Scanner) (r Restriction, err error) {
		err = row.Scan(&r.Name, &r.Kind, &r.Level.Scope, &r.Level.Officer)
		return r, err
	}, `SELECT name, kind, scope, officer FROM restriction_levels WHERE (`+where+`) AND (until_ms = 0 OR until_ms > ?2)
		ORDER BY name, kind`, args...)
}

func callerOf(a *state.Apply) Level {
	l := a.Envelope.GetLevel()
	return Level{Width(l.GetScope()), Width(l.GetOfficer())}
}

// Check refuses the command if its caller may not lift the restriction on a name.
func (k Kind) Check(a *state.Apply, name string) error {
	found, err := selectInForce(a.Context(), a.Querier(), `name = ?1 AND kind = ?3`, name, a.Now.UnixMilli(), string(k))
	if err != nil || len(found) == 0 {
		return err
	}
	return found[0].CheckLift(callerOf(a))
}

// Place records the caller's level. If the restriction has one already, it can only rise.
func (k Kind) Place(a *state.Apply, name string, untilMs int64) error {
	l := callerOf(a)
	_, err := a.Exec(`INSERT INTO restriction_levels VALUES (?,?,?,?,?) ON CONFLICT (name, kind)
		DO UPDATE SET scope = max(scope, excluded.scope), officer = max(officer, excluded.officer)`,
		name, string(k), int64(l.Scope), int64(l.Officer), untilMs)
	return err
}

// Lift is Check followed by Forget.
func (k Kind) Lift(a *state.Apply, name string) error {
	if err := k.Check(a, name); err != nil {
		return err
	}
	return k.Forget(a, name)
}

// Forget deletes the level of a restriction that has ended.
func (k Kind) Forget(a *state.Apply, name string) error {
	_, err := a.Exec(`DELETE FROM restriction_levels WHERE name = ? AND kind = ?`, name, string(k))
	return err
}
