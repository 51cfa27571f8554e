package state_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/derived"
)

// library has an index and a summary over the books of shelf "s", and notes how often each is computed.
type library struct {
	*machine
	books  derived.List[string]
	marked []string
	counts int
}

func newLibrary(t *testing.T) *library {
	m, err := tryOpen(t, t.TempDir(), func(o *state.Options) { o.Modules = []state.Module{shelves(new([]string))} })
	if err != nil {
		t.Fatal(err)
	}
	l := &library{machine: m, books: derived.List[string]{Name: "titles", From: map[string]string{"books": "name"},
		Child: func(s *string) string { return strings.Split(*s, "=")[0] },
		Read: func(ctx context.Context, q state.Querier, first, last string) ([]string, error) {
			return state.Collect(ctx, q, state.Text, `SELECT name || '=' || title FROM books WHERE name BETWEEN ? AND ? ORDER BY name`,
				first, last)
		}}}
	l.mustDo(wrapperspb.String(`INSERT INTO books VALUES ('red', 's/a', 1), ('blue', 's/b', 2), ('red', 's/c', 3)`))
	return l
}

// read returns the red books and the number of all books.
func (l *library) read(ctx context.Context, q state.Querier, key string) (string, error) {
	marks, err := derived.Index{Name: "by title", From: l.books.From, Key: key,
		Mark: func(ctx context.Context, q state.Querier) (marks []derived.Mark, err error) {
			books, err := l.books.Of(ctx, q, "s")
			for _, b := range books {
				name, title, _ := strings.Cut(b, "=")
				marks, l.marked = append(marks, derived.Mark{Label: title, Child: name}), append(l.marked, name)
			}
			return marks, err
		}}.Of(ctx, q, "s")
	if err != nil {
		return "", err
	}
	q = derived.Excerpt(q, marks.All("red"))
	red, err := l.books.Of(ctx, q, "s")
	if err != nil {
		return "", err
	}
	all, err := derived.Summary[int]{Name: "count", From: []derived.Source{l.books}, Key: key,
		Build: func(ctx context.Context, q state.Querier) (int, error) {
			l.counts++
			books, err := l.books.Of(ctx, q, "s")
			return len(books), err
		}}.Of(ctx, q, "s")
	return fmt.Sprint(red, " of ", all), err
}

func TestAnIndexAndASummaryAreComputedOnlyForWhatChanged(t *testing.T) {
	l := newLibrary(t)
	for _, step := range []struct {
		statement, key, want, marked string
		counts                       int
	}{
		{`SELECT 1`, "", "[s/a=red s/c=red] of 3", "s/a s/b s/c", 1},
		{`SELECT 1`, "", "[s/a=red s/c=red] of 3", "", 0},
		{`UPDATE books SET title = 'blue' WHERE id = 2`, "", "[s/a=red s/c=red] of 3", "s/b", 0},
		{`UPDATE books SET title = 'red' WHERE id = 2`, "", "[s/a=red s/b=red s/c=red] of 3", "s/b", 1},
		{`DELETE FROM books WHERE id = 1`, "", "[s/b=red s/c=red] of 2", "", 1},
		{`SELECT 1`, "another key", "[s/b=red s/c=red] of 2", "s/b s/c", 1},
	} {
		l.mustDo(wrapperspb.String(step.statement))
		l.marked, l.counts = nil, 0
		var got string
		err := state.ViewCached(t.Context(), l.Store, func(ctx context.Context, q state.Querier) (err error) {
			got, err = l.read(ctx, q, step.key)
			return err
		})
		if marked := strings.Join(l.marked, " "); err != nil || got != step.want || marked != step.marked || l.counts != step.counts {
			t.Fatalf("%+v: got %q after marking %q and %d counts: %v", step, got, marked, l.counts, err)
		}
		got, err = state.Read(t.Context(), l.Store, func(ctx context.Context, q state.Querier) (string, error) { return l.read(ctx, q, "") })
		if err != nil || got != step.want {
			t.Fatalf("%+v: a reader got %q: %v", step, got, err)
		}
	}
}

func TestACachedViewCannotWrite(t *testing.T) {
	l := newLibrary(t)
	err := state.ViewCached(t.Context(), l.Store, func(ctx context.Context, q state.Querier) error {
		return q.QueryRowContext(ctx, `DELETE FROM books RETURNING id`).Scan(new(int))
	})
	left := l.mustDo(wrapperspb.String(`INSERT INTO shelves VALUES ('s', '')`)).Reply.(*wrapperspb.StringValue).Value
	if err == nil || left != "s/a=red s/b=blue s/c=red" {
		t.Errorf("%v, and the books are %q", err, left)
	}
}
