package stored

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Get returns a resource by its full name, or NotFound.
func (k *Kind[T]) Get(ctx context.Context, store state.Viewer, name string) (T, error) {
	return state.Read(ctx, store, func(ctx context.Context, q state.Querier) (T, error) { return k.Read(ctx, q, name) })
}

// Read is Get inside a transaction.
func (k *Kind[T]) Read(ctx context.Context, q state.Querier, name string) (none T, err error) {
	found, err := k.Where(ctx, q, `name = ?`, name)
	switch {
	case err != nil:
		return none, err
	case len(found) == 0:
		return none, k.NotFound(name)
	}
	return found[0], nil
}

// List returns the resources below a parent, sorted by name. In the parent, "-" stands for any tenant or cluster.
func (k *Kind[T]) List(ctx context.Context, store state.Viewer, parent string) ([]T, error) {
	fixed, _, _ := strings.Cut(parent, "/-")
	all, err := k.Select(ctx, store, state.Below("name"), fixed)
	want := strings.Split(parent, "/")
	return slices.DeleteFunc(all, func(row T) bool {
		have := strings.Split(k.NameOf(row), "/")
		return len(have) < len(want) || !slices.EqualFunc(want, have[:len(want)], func(w, h string) bool { return w == h || w == "-" })
	}), err
}

// All returns the resources of all parents, sorted by name.
func (k *Kind[T]) All(ctx context.Context, store state.Viewer) ([]T, error) {
	return k.Select(ctx, store, `true`)
}

// Select returns the resources that meet an SQL condition, sorted by name.
func (k *Kind[T]) Select(ctx context.Context, store state.Viewer, condition string, args ...any) ([]T, error) {
	return state.Read(ctx, store, func(ctx context.Context, q state.Querier) ([]T, error) { return k.Where(ctx, q, condition, args...) })
}

// Where is Select inside a transaction.
func (k *Kind[T]) Where(ctx context.Context, q state.Querier, condition string, args ...any) ([]T, error) {
	names, _ := k.Columns(new(T)).sorted()
	return state.Collect(ctx, q, func(s state.Scanner) (row T, err error) {
		_, targets := k.Columns(&row).sorted()
		err = s.Scan(targets...)
		return row, err
	}, `SELECT `+strings.Join(names, ", ")+` FROM `+k.Table+` WHERE `+condition+` ORDER BY name`, args...)
}

// NameOf returns the full name of a resource.
func (k *Kind[T]) NameOf(row T) string { return *k.Columns(&row)["name"].(*string) }

// RevisionOf returns the raft index that last wrote a resource, or 0 if the table has no column "revision".
func (k *Kind[T]) RevisionOf(row T) uint64 {
	if revision, ok := k.Columns(&row)["revision"].(*uint64); ok {
		return *revision
	}
	return 0
}

func (c Columns) sorted() (names []string, values []any) {
	names = slices.Sorted(maps.Keys(c))
	for _, name := range names {
		values = append(values, c[name])
	}
	return names, values
}
