package state_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// openShelf returns a store with shelf "s" and two books, and a function that commits a statement.
func openShelf(t *testing.T, verify bool) (state.Viewer, func(statement string)) {
	t.Helper()

	m, err := tryOpen(t, t.TempDir(), func(o *state.Options) {
		o.Modules, o.VerifyDerived = []state.Module{shelves(new([]string))}, verify
	})
	if err != nil {
		t.Fatal(err)
	}

	write := func(statement string) { m.mustDo(wrapperspb.String(statement)) }
	write(`INSERT INTO shelves VALUES ('s', ''); INSERT INTO books VALUES ('one', 's/a', 1), ('two', 's/b', 2)`)
	return m.Store, write
}

// readShelf returns the books and what was read for them. meanwhile runs after the transaction has its snapshot.
func readShelf(t *testing.T, v state.Viewer, meanwhile func()) (books, read string) {
	t.Helper()

	var reads []string
	list, err := state.Read(t.Context(), v, func(ctx context.Context, q state.Querier) ([]string, error) {
		if _, err := state.Revision(ctx, q); err != nil {
			return nil, err
		}
		meanwhile()
		return booksOf(func(first string) { reads = append(reads, first) }).Of(ctx, q, "s")
	})
	if err != nil {
		t.Error(err)
	}
	return strings.Join(list, " "), strings.Join(reads, " ")
}

func TestAReaderReadsOnlyWhatChangedSinceTheLastReader(t *testing.T) {
	store, write := openShelf(t, false)

	for _, step := range []struct{ statement, books, read string }{
		{`SELECT 1`, "s/a=one s/b=two", "s/"},
		{`SELECT 1`, "s/a=one s/b=two", ""},
		{`INSERT INTO books VALUES ('far', 's2/a', 3)`, "s/a=one s/b=two", ""},
		{`UPDATE books SET title = 'new' WHERE id = 2`, "s/a=one s/b=new", "s/b"},
		{`DELETE FROM books WHERE id = 1`, "s/b=new", "s/a"},
		{`UPDATE shelves SET mark = '!'`, "s/b=new!", "s/"},
		{`CREATE TABLE next AS SELECT name, id, 'copy' AS title FROM books; DROP TABLE books; ALTER TABLE next RENAME TO books`, "s/b=copy!", "s/"},
		{`UPDATE books SET title = 'moved' WHERE id = 2`, "s/b=moved!", "s/b"},
	} {
		write(step.statement)

		books, read := readShelf(t, store, func() {})
		if books != step.books || read != step.read {
			t.Fatalf("%s: got %q after reading %q, want %q after reading %q", step.statement, books, read, step.books, step.read)
		}
	}
}

func TestAReaderKeepsItsSnapshotWhenALaterReaderWasQuicker(t *testing.T) {
	store, write := openShelf(t, false)
	readShelf(t, store, func() {})

	early, _ := readShelf(t, store, func() {
		write(`UPDATE books SET title = 'new' WHERE id = 2`)
		readShelf(t, store, func() {})
	})
	if want := "s/a=one s/b=two"; early != want {
		t.Errorf("the early reader: got %q, want %q", early, want)
	}

	late, read := readShelf(t, store, func() {})
	if want := "s/a=one s/b=new"; late != want || read != "" {
		t.Errorf("the next reader: got %q after reading %q, want %q after reading nothing", late, read, want)
	}
}

func TestReadersNeverSeeHalfOfACommit(t *testing.T) {
	store, write := openShelf(t, true)
	write(`UPDATE books SET title = '0'`)

	ctx, stop := context.WithCancel(t.Context())
	var readers sync.WaitGroup
	for range 3 {
		readers.Go(func() {
			for ctx.Err() == nil {
				books, _ := readShelf(t, store, func() {})
				if a, b, _ := strings.Cut(strings.TrimPrefix(books, "s/a="), " s/b="); a != b {
					t.Errorf("got %q, want equal titles", books)
				}
			}
		})
	}

	for i := range 200 {
		write(fmt.Sprintf(`UPDATE books SET title = '%d'`, i))
	}
	stop()
	readers.Wait()
}
