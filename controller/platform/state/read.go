package state

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"context"
	"database/sql"
	"time"
)

// Scanner is one row of a result. *sql.Row and *sql.Rows implement it.
type Scanner interface{ Scan(...any) error }

// Viewer runs read transactions. *Store implements it.
type Viewer interface {
	View(ctx context.Context, read func(ctx context.Context, q Querier) error) error
}

// Read calls read in one read transaction and returns its value.
func Read[T any](ctx context.Context, v Viewer, read func(ctx context.Context, q Querier) (T, error)) (T, error) {
	var out T
	err := v.View(ctx, func(ctx context.Context, q Querier) (err error) {
		out, err = read(ctx, q)
		return err
	})
	return out, err
}

// Collect reads every row of a query.
func Collect[T any](ctx context.Context, q Querier, scan func(Scanner) (T, error), query string, args ...any) ([]T, error) {
	rows, err := q.QueryContext(ctx, query, args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var out []T
	for rows.Next() {
		v, err := scan(rows)
		if err != nil {
			return nil, err
		}
		out = append(out, v)
	}
	return out, rows.Err()
}

// ReplyAs returns a command's reply as type R, or err if it is not nil.
func ReplyAs[R proto.Message](res Result, err error) (R, error) {
	var zero R
	if err != nil {
		return zero, err
	}
	r, ok := res.Reply.(R)
	if !ok {
		return zero, fmt.Errorf("state: unexpected reply %T", res.Reply)
	}
	return r, nil
}

// Time reads a column of unix milliseconds, where 0 means no time.
func Time(ms int64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(ms).UTC()
}

var _ Scanner = (*sql.Rows)(nil)
