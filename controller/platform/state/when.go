package state

import (
	"context"
	"database/sql"
	"errors"
	"time"
)

// KeepTime stores the time of this command for ever, for AppliedAt and RevisionAt.
func (a *Apply) KeepTime() { a.keepTime = true }

// AppliedAt returns the state clock at a revision whose command called KeepTime, or the zero time if there is none.
func AppliedAt(ctx context.Context, q Querier, revision uint64) (time.Time, error) {
	query := "SELECT time FROM audit WHERE idx = ?1"
	if kept, err := InForce(ctx, q, AuditEvents); err != nil {
		return time.Time{}, err
	} else if kept {
		query += " UNION ALL SELECT time FROM revision_times WHERE idx = ?1"
	}
	var at int64
	err := q.QueryRowContext(ctx, query, int64(revision)).Scan(&at)
	if errors.Is(err, sql.ErrNoRows) {
		return time.Time{}, nil
	}
	return Time(at), err
}

// RevisionAt returns a revision that splits the commands that called KeepTime: those up to it were applied at or before
// the given time, and all others after it.
func RevisionAt(ctx context.Context, q Querier, at time.Time) (uint64, error) {
	legacy, err := legacyRevisionAt(ctx, q, at)
	if err != nil {
		return 0, err
	}
	if kept, err := InForce(ctx, q, AuditEvents); err != nil || !kept {
		return legacy, err
	}
	var revision uint64
	_, err = Found(q.QueryRowContext(ctx, "SELECT idx FROM revision_times WHERE time <= ? ORDER BY time DESC, idx DESC LIMIT 1",
		at.UnixMilli()).Scan(&revision))
	return max(legacy, revision), err
}

// legacyRevisionAt searches the rows of earlier releases. The state clock is monotonic, so a binary search works.
func legacyRevisionAt(ctx context.Context, q Querier, at time.Time) (uint64, error) {
	var low, high int64 // revisions <= low are not after at; revisions >= high are
	if err := q.QueryRowContext(ctx, "SELECT coalesce(max(idx), 0) + 1 FROM audit").Scan(&high); err != nil {
		return 0, err
	}
	for low+1 < high {
		var index, when int64
		middle := low + (high-low)/2
		err := q.QueryRowContext(ctx, "SELECT idx, time FROM audit WHERE idx <= ? AND idx > ? ORDER BY idx DESC LIMIT 1", middle, low).
			Scan(&index, &when)
		switch {
		case errors.Is(err, sql.ErrNoRows):
			low = middle
		case err != nil:
			return 0, err
		case when > at.UnixMilli():
			high = index
		default:
			low = middle
		}
	}
	return uint64(low), nil
}
