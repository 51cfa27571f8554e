package systemca

import (
	"context"
	"database/sql"
	"errors"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// row is a row of the table system_rotations.
type row struct {
	name                   string
	phase                  phases.Phase
	paused                 bool
	before, after          string // full names of the old and the new issuer
	newWithOld, oldWithNew []byte
	turn                   string
	planHash               []byte
	reason, actor          string
	created, since, ended  time.Time
	revision               uint64
}

const columns = `SELECT name, phase, paused, issuer_before, issuer_after, new_with_old, old_with_new, turn, plan_hash, reason, actor, created_ms, phase_ms, ended_ms, revision FROM system_rotations `

func scanRow(s interface{ Scan(...any) error }) (r row, err error) {
	var created, since, ended int64
	err = s.Scan(&r.name, &r.phase, &r.paused, &r.before, &r.after, &r.newWithOld, &r.oldWithNew, &r.turn, &r.planHash,
		&r.reason, &r.actor, &created, &since, &ended, &r.revision)
	r.created, r.since, r.ended = state.Time(created), state.Time(since), state.Time(ended)
	return r, err
}

func shortName(name string) string { return resource.Last(name) }

// getRow reads a rotation by its full name.
func getRow(ctx context.Context, q state.Querier, name string) (row, error) {
	r, err := scanRow(q.QueryRowContext(ctx, columns+`WHERE name = ?`, name))
	if errors.Is(err, sql.ErrNoRows) {
		return r, fault.New(fault.NotFound, "no-rotation", "there is no rotation %.300q", name).Do("see `csm rotation list --system`")
	}
	return r, err
}

// runningRotation reads the rotation that has not ended; ok is false without one.
func runningRotation(ctx context.Context, q state.Querier) (r row, ok bool, err error) {
	r, err = scanRow(q.QueryRowContext(ctx, columns+`WHERE ended_ms = 0`))
	if errors.Is(err, sql.ErrNoRows) {
		return r, false, nil
	}
	return r, err == nil, err
}

func listRows(ctx context.Context, q state.Querier) ([]row, error) {
	rows, err := q.QueryContext(ctx, columns+`ORDER BY created_ms DESC, name LIMIT 1000`)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var out []row
	for rows.Next() {
		r, err := scanRow(rows)
		if err != nil {
			return nil, err
		}
		out = append(out, r)
	}
	return out, rows.Err()
}
