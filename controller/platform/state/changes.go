package state

import (
	"context"
	"database/sql"
	"errors"
	"strconv"
	"strings"
	"time"
)

// The change feed is one row for each batch in local_changes: a line "REVISION VERB name" for each change, under the
// batch's last revision. Batches differ between controllers, but the lines do not.

const feedQuery = `SELECT idx, lines FROM local_changes WHERE idx > ? AND instr(lines, ?) > 0 ORDER BY idx`

func appendChanges(feed []byte, changes []Change) []byte {
	for _, c := range changes {
		if c.Verb != Signalled {
			feed = append(strconv.AppendUint(feed, c.Revision, 10), ' ')
			feed = append(append(append(append(feed, c.Verb...), ' '), c.Resource...), '\n')
		}
	}
	return feed
}

func (b *batch) writeFeed() error {
	if len(b.feed) == 0 {
		return nil
	}
	return b.exec("INSERT INTO local_changes (idx, lines) VALUES (?, ?)", b.head.applied, string(b.feed))
}

func (b *batch) pruneFeed() error {
	if !b.head.force.has(AuditEvents) {
		return nil
	}
	return b.exec("DELETE FROM local_changes WHERE idx IN (SELECT idx FROM local_changes WHERE idx <= ? ORDER BY idx "+
		"LIMIT "+pruneMost+")",
		b.head.changesAfter)
}

// Changes lists the changes after revision since, oldest first. prefix is one resource name, or a prefix that ends in
// "/". The result may exceed limit, because the changes of one revision stay together. If since < oldest, the result is
// incomplete and the caller must list the resources again.
func (s *Store) Changes(ctx context.Context, prefix string, since uint64, limit int) (changes []Change, oldest uint64,
	err error) {
	if prefix == Everything {
		prefix = ""
	}
	err = s.View(ctx, func(ctx context.Context, q Querier) error {
		if err := q.QueryRowContext(ctx, "SELECT changes_after FROM meta WHERE id = 1").Scan(&oldest); err != nil {
			return err
		}
		feed := feedReader{prefix: prefix, since: max(since, oldest), limit: limit}
		err := feed.read(ctx, q, `SELECT idx, touched FROM audit WHERE idx > ? AND instr(touched, ?) > 0 ORDER BY idx`,
			parseTouched)
		if err == nil && hasFeed(ctx, q) {
			err = feed.read(ctx, q, feedQuery, parseFeed)
		}
		changes = feed.changes
		return err
	})
	return changes, oldest, err
}

// hasFeed reports whether the state that q reads has the table local_changes. If it cannot tell, it returns true, so
// that the query fails instead of returning too little.
func hasFeed(ctx context.Context, q Querier) bool {
	var n int
	return q.QueryRowContext(ctx, "SELECT count(*) FROM migrations WHERE number = ?", AuditEvents).Scan(&n) != nil || n > 0
}

type feedReader struct {
	prefix  string
	since   uint64
	limit   int
	changes []Change
}

func (f *feedReader) read(ctx context.Context, q Querier, query string, parse func(string, uint64) []Change) error {
	rows, err := q.QueryContext(ctx, query, f.since, " "+f.prefix)
	if err != nil {
		return err
	}
	defer rows.Close()
	for len(f.changes) < f.limit && rows.Next() {
		var index uint64
		var lines string
		if err := rows.Scan(&index, &lines); err != nil {
			return err
		}
		f.add(parse(lines, index))
	}
	return rows.Err()
}

func (f *feedReader) add(changes []Change) {
	below := f.prefix == "" || strings.HasSuffix(f.prefix, "/")
	for _, c := range changes {
		if n := len(f.changes); n >= f.limit && c.Revision != f.changes[n-1].Revision {
			break
		}
		if c.Revision > f.since && (c.Resource == f.prefix || below && strings.HasPrefix(c.Resource, f.prefix)) {
			f.changes = append(f.changes, c)
		}
	}
}

func parseFeed(lines string, _ uint64) (out []Change) {
	for line := range strings.SplitSeq(lines, "\n") {
		number, change, _ := strings.Cut(line, " ")
		if revision, err := strconv.ParseUint(number, 10, 64); err == nil {
			out = append(out, parseTouched(change, revision)...)
		}
	}
	return out
}

// parseTouched reads lines of "VERB name".
func parseTouched(touched string, index uint64) (out []Change) {
	for line := range strings.SplitSeq(touched, "\n") {
		if verb, resource, ok := strings.Cut(line, " "); ok {
			out = append(out, Change{Resource: resource, Verb: Verb(verb), Revision: index})
		}
	}
	return out
}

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

// RevisionAt returns the last revision up to which all commands that called KeepTime were applied at or before the given time.
func RevisionAt(ctx context.Context, q Querier, at time.Time) (uint64, error) {
	legacy, err := legacyRevisionAt(ctx, q, at)
	if err != nil {
		return 0, err
	}
	if kept, err := InForce(ctx, q, AuditEvents); err != nil || !kept {
		return legacy, err
	}
	var revision uint64
	err = q.QueryRowContext(ctx, `SELECT coalesce(max(idx), 0) FROM revision_times
		WHERE idx < coalesce((SELECT min(+idx) FROM revision_times WHERE time > ?), 1 << 62)`, at.UnixMilli()).Scan(&revision)
	return max(legacy, revision), err
}

// legacyRevisionAt searches the rows of earlier releases. Their clock never went back, so a binary search works.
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
