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

const feedQuery = `SELECT lines FROM local_changes WHERE idx > ? AND instr(lines, ?) > 0 ORDER BY idx`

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
		err := feed.read(ctx, q)
		changes = feed.changes
		return err
	})
	return changes, oldest, err
}

type feedReader struct {
	prefix  string
	since   uint64
	limit   int
	changes []Change
}

func (f *feedReader) read(ctx context.Context, q Querier) error {
	rows, err := q.QueryContext(ctx, feedQuery, f.since, " "+f.prefix)
	if err != nil {
		return err
	}
	defer rows.Close()
	for len(f.changes) < f.limit && rows.Next() {
		var lines string
		if err := rows.Scan(&lines); err != nil {
			return err
		}
		f.add(parseFeed(lines))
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

func parseFeed(lines string) (out []Change) {
	for line := range strings.SplitSeq(lines, "\n") {
		number, change, _ := strings.Cut(line, " ")
		verb, resource, _ := strings.Cut(change, " ")
		if revision, err := strconv.ParseUint(number, 10, 64); err == nil {
			out = append(out, Change{Resource: resource, Verb: Verb(verb), Revision: revision})
		}
	}
	return out
}

// KeepTime stores the time of this command for ever, for AppliedAt and RevisionAt.
func (a *Apply) KeepTime() { a.keepTime = true }

// AppliedAt returns the state clock at a revision whose command called KeepTime, or the zero time if there is none.
func AppliedAt(ctx context.Context, q Querier, revision uint64) (time.Time, error) {
	var at int64
	err := q.QueryRowContext(ctx, "SELECT time FROM revision_times WHERE idx = ?", int64(revision)).Scan(&at)
	if errors.Is(err, sql.ErrNoRows) {
		return time.Time{}, nil
	}
	return Time(at), err
}

// RevisionAt returns the last revision up to which all commands that called KeepTime were applied at or before the given time.
func RevisionAt(ctx context.Context, q Querier, at time.Time) (revision uint64, err error) {
	err = q.QueryRowContext(ctx, `SELECT coalesce(max(idx), 0) FROM revision_times
		WHERE idx < coalesce((SELECT min(+idx) FROM revision_times WHERE time > ?), 1 << 62)`, at.UnixMilli()).Scan(&revision)
	return revision, err
}
