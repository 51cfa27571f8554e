package state

import (
	"context"
	"database/sql"
	"errors"
	"time"
)

// AppliedAt is the time of the state clock at which the command of a revision was applied; zero when there was none.
func AppliedAt(ctx context.Context, q Querier, revision uint64) (time.Time, error) {
	var at int64
	err := q.QueryRowContext(ctx, "SELECT time FROM audit WHERE idx = ?", int64(revision)).Scan(&at)
	if errors.Is(err, sql.ErrNoRows) {
		return time.Time{}, nil
	}
	return Time(at), err
}

// RevisionAt returns a revision that splits the log at the given time: commands up to it were applied at or before that
// time, and all others after it. The state clock is monotonic, so a binary search works.
func RevisionAt(ctx context.Context, q Querier, at time.Time) (uint64, error) {
	var low, high int64 // revisions <= low are not after at; revisions >= high are
	if err := q.QueryRowContext(ctx, "SELECT coalesce(max(idx), 0) + 1 FROM audit").Scan(&high); err != nil {
		return 0, err
	}
	for low+1 < high {
		var index, when int64
		middle := low + (high-low)/2
		err := q.QueryRowContext(ctx, "SELECT idx, time FROM audit WHERE idx <= ? AND idx > ? ORDER BY idx DESC LIMIT 1", middle, low).Scan(&index, &when)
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
