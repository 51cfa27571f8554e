package state_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

func TestAMemoLastsUntilATableThatItReadIsWritten(t *testing.T) {
	store, write := openShelf(t, false)
	readShelf(t, store, func() {}) // so the memo's list comes from another reader, without a query

	var marks, books state.Memo[string]
	var built []string
	now := time.Unix(1e9, 0)

	readMarks := func(ctx context.Context) (string, error) {
		built = append(built, "marks")
		all, err := state.Select(ctx, store, state.Text, `SELECT mark FROM shelves`)
		return strings.Join(all, " "), err
	}
	readBooks := func(ctx context.Context) (string, error) {
		built = append(built, "books")
		return state.Read(ctx, store, func(ctx context.Context, q state.Querier) (string, error) {
			all, err := booksOf(func(string) {}).Of(ctx, q, "s")
			return strings.Join(all, " "), err
		})
	}

	for _, step := range []struct {
		statement   string
		wait        time.Duration
		want, built string
	}{
		{`SELECT 1`, 0, "s/a=one s/b=two, ", "books marks"},
		{`SELECT 1`, time.Second, "s/a=one s/b=two, ", ""},
		{`DELETE FROM books WHERE id = 1`, 0, "s/b=two, ", "books"},
		{`UPDATE shelves SET mark = '!'`, 0, "s/b=two!, !", "books marks"},
		{`SELECT 1`, time.Minute, "s/b=two!, !", "books marks"},
		{`SELECT 1`, -time.Second, "s/b=two!, !", "books marks"},
	} {
		write(step.statement)
		now, built = now.Add(step.wait), nil

		first, err := books.Get(t.Context(), store, now, readBooks)
		if err != nil {
			t.Fatal(err)
		}
		second, err := marks.Get(t.Context(), store, now, readMarks)
		if err != nil {
			t.Fatal(err)
		}

		if got := first + ", " + second; got != step.want || strings.Join(built, " ") != step.built {
			t.Errorf("%s: got %q after building %q, want %q after building %q", step.statement, got, built, step.want, step.built)
		}
	}
}
