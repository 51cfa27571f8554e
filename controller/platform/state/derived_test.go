package state_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/derived"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func booksOf(noteRead func(first string)) derived.List[string] {
	return derived.List[string]{Name: "books", From: map[string]string{"books": "name", "shelves": "name"},
		Child: func(s *string) string { return strings.Split(*s, "=")[0] },
		Read: func(ctx context.Context, q state.Querier, first, last string) ([]string, error) {
			noteRead(first)
			return state.Collect(ctx, q, state.Text,
				`SELECT b.name || '=' || b.title || s.mark FROM books b, shelves s WHERE s.name = 's' AND b.name BETWEEN ? AND ? ORDER BY b.name, b.id`,
				first, last)
		}}
}

// shelves runs the SQL of a StringValue and answers with the derived list of shelf "s". SQL that mentions "refuse" is refused after that.
func shelves(reads *[]string) state.Module {
	books := booksOf(func(first string) { *reads = append(*reads, first) })
	return state.Module{
		Name: "shelves",
		Migrations: []state.Migration{{Number: 9003, SQL: `CREATE TABLE shelves (name TEXT PRIMARY KEY, mark TEXT NOT NULL) STRICT;
			CREATE TABLE books (title TEXT NOT NULL, name TEXT NOT NULL, id INTEGER PRIMARY KEY) STRICT, WITHOUT ROWID`}},
		Commands: func(r *state.Registry) {
			state.Handle(r, func(a *state.Apply, c *wrapperspb.StringValue) (*wrapperspb.StringValue, error) {
				if _, err := a.Exec(c.Value); err != nil {
					return nil, err
				}
				list, err := books.Of(a.Context(), a.Querier(), "s")
				if strings.Contains(c.Value, "refuse") {
					err = fault.New(fault.Refused, "wanted", "refused after it wrote")
				}
				defer clear(list) // the slice is the caller's
				return wrapperspb.String(strings.Join(list, " ")), err
			})
		},
	}
}

func TestADerivedListFollowsEveryKindOfWriteAndReadsOnlyWhatChanged(t *testing.T) {
	var reads []string
	m, err := tryOpen(t, t.TempDir(), func(o *state.Options) { o.Modules = []state.Module{shelves(&reads)} })
	if err != nil {
		t.Fatal(err)
	}
	const all = "s/"
	after := func(statement, list, read string) {
		t.Helper()
		reads = nil
		got := m.mustDo(wrapperspb.String(statement)).Reply.(*wrapperspb.StringValue).Value
		if got != list || strings.Join(reads, " ") != read {
			t.Fatalf("%s: %q after reading %q, want %q after reading %q", statement, got, reads, list, read)
		}
	}
	after(`INSERT INTO shelves VALUES ('s', '')`, "", all)
	after(`INSERT INTO books VALUES ('one', 's/b', 1), ('two', 's/d', 2)`, "s/b=one s/d=two", "s/b s/d")
	after(`INSERT INTO books VALUES ('far', 's2/a', 3), ('far', 's-2/a', 4)`, "s/b=one s/d=two", "")
	after(`INSERT INTO books VALUES ('more', 's/b', 5)`, "s/b=one s/b=more s/d=two", "s/b")
	after(`UPDATE books SET name = 's/a' WHERE id = 2`, "s/a=two s/b=one s/b=more", "s/a s/d")
	after(`INSERT OR REPLACE INTO books VALUES ('new', 's/c', 2)`, "s/b=one s/b=more s/c=new", "s/a s/c")
	after(`INSERT INTO books VALUES ('', '', 2) ON CONFLICT DO UPDATE SET title = 'up'`, "s/b=one s/b=more s/c=up", "s/c")
	after(`DELETE FROM books WHERE name = 's/b'`, "s/c=up", "s/b")
	after(`UPDATE shelves SET mark = '!'`, "s/c=up!", all)

	if _, err := m.do(wrapperspb.String(`UPDATE books SET title = 'refuse'`), ""); !fault.HasReason(err, "wanted") {
		t.Fatal(err)
	}
	after(`SELECT 1`, "s/c=up!", all)
	if err := m.Try(proposal(wrapperspb.String(`UPDATE books SET title = 'tried'`), ""), m.now); !errors.Is(err, state.ErrTried) {
		t.Fatal(err)
	}
	after(`SELECT 1`, "s/c=up!", all)

	after(`CREATE TABLE next AS SELECT name, id, 'copy' AS title FROM books; DROP TABLE books; ALTER TABLE next RENAME TO books`,
		"s/c=copy!", all)
	after(`DELETE FROM books`, "", "s/c")
	var many strings.Builder
	for i := range 20 {
		fmt.Fprintf(&many, "INSERT INTO books VALUES ('s/%d', %d, '');", i, i)
	}
	after(many.String()+`DELETE FROM books WHERE id > 0`, "s/0=!", all)
}
