// Package derived caches lists that are built from the rows of a resource's children, such as the nodes of a cluster.
// A decision then costs as much as has changed since the last one. Results are the same with and without the cache.
package derived

import (
	"context"
	"maps"
	"reflect"
	"slices"
	"sort"

	"github.com/cassandra-security-manager/csm/controller/platform/state/sqlconn"
)

// List describes a list built from the rows of a resource's children, such as the nodes of a cluster. Apply and
// the readers each cache the list, and reread a child only after one of its rows was written.
type List[T any] struct {
	// Name distinguishes the lists of one parent.
	Name string
	// From maps every table that Read uses to the column that holds the full name of the child or of the parent.
	From map[string]string
	// Read returns the values of the children named first through last, in name order. It must depend only on the rows
	// of these children and their parent.
	Read func(ctx context.Context, q sqlconn.Querier, first, last string) ([]T, error)
	// Child returns the full name of the child that a value belongs to.
	Child func(*T) string
}

// Of returns the values of all children, or of those in an Excerpt. The caller owns the slice but must not modify
// anything its values point to.
func (d List[T]) Of(ctx context.Context, q sqlconn.Querier, parent string) ([]T, error) {
	values, _, err := d.current(ctx, Whole(q), parent)
	children, only := Excerpted(q)
	if !only {
		return append([]T(nil), values...), err
	}
	var out []T
	for _, child := range children {
		from, to := d.find(values, child)
		out = append(out, values[from:to]...)
	}
	return out, err
}

// Any reports whether a value of any child matches, also in an Excerpt. Unlike Of, it does not copy the list.
func (d List[T]) Any(ctx context.Context, q sqlconn.Querier, parent string, matches func(T) bool) (bool, error) {
	values, _, err := d.current(ctx, Whole(q), parent)
	return slices.ContainsFunc(values, matches), err
}

func (d List[T]) version(ctx context.Context, q sqlconn.Querier, parent string) (uint64, error) {
	_, version, err := d.current(ctx, q, parent)
	return version, err
}

// current returns the cached list itself, and a number that changes whenever one of its values does.
func (d List[T]) current(ctx context.Context, q sqlconn.Querier, parent string) (values []T, version uint64, err error) {
	c := cacheOf(q)
	if c == nil {
		values, err = d.readAll(ctx, q, parent)
		return values, 0, err
	}
	l, err := c.find(ctx, q, parent, d.Name, d.From)
	if err != nil {
		return nil, 0, err
	}
	values, held := l.values.([]T)
	l.values = nil // do not keep a half-updated list after an error
	changed := true
	switch {
	case held:
		values, changed, err = d.refresh(ctx, q, values, l.written)
	case c.reader:
		values, err = d.readShared(ctx, q, c, parent)
	default:
		values, err = d.readAll(ctx, q, parent)
	}
	if err != nil {
		return nil, 0, err
	}
	if changed {
		c.versions++
		l.version = c.versions
	}
	l.values, l.size = values, len(values)
	clear(l.written)
	if held && c.verifiesDecisions() {
		d.mustMatchRows(ctx, q, l.identity, values)
	}
	return values, l.version, nil
}

func (d List[T]) readAll(ctx context.Context, q sqlconn.Querier, parent string) ([]T, error) {
	return d.Read(ctx, q, parent+"/", parent+"0") // '0' follows '/'
}

func (d List[T]) mustMatchRows(ctx context.Context, q sqlconn.Querier, id identity, values []T) {
	fresh, err := d.readAll(ctx, q, id.parent)
	if ctx.Err() == nil && (err != nil || len(fresh)+len(values) > 0) { // a reader may be cancelled at any time
		id.mustEqual(values, fresh, err)
	}
}

// find returns the bounds of a child's values.
func (d List[T]) find(values []T, child string) (from, to int) {
	return sort.Search(len(values), func(i int) bool { return d.Child(&values[i]) >= child }),
		sort.Search(len(values), func(i int) bool { return d.Child(&values[i]) > child })
}

// refresh replaces the values of some children.
func (d List[T]) refresh(ctx context.Context, q sqlconn.Querier, values []T, children map[string]bool) (_ []T, changed bool, err error) {
	for _, child := range slices.Sorted(maps.Keys(children)) { // sorted, so every controller hits the same error first
		now, err := d.Read(ctx, q, child, child)
		if err != nil {
			return nil, false, err
		}
		from, to := d.find(values, child)
		changed = changed || to-from != len(now) || len(now) > 0 && !reflect.DeepEqual(values[from:to], now)
		values = slices.Replace(values, from, to, now...)
	}
	return values, changed, nil
}
