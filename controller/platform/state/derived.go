package state

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"sort"
	"strings"

	sqlite "modernc.org/sqlite"
	sqlite3 "modernc.org/sqlite/lib"
)

// Derived describes a list built from the rows of a resource's children, such as the nodes of a cluster. Apply caches
// the list and rereads a child only after one of its rows was written. Readers read all children once per transaction.
type Derived[T any] struct {
	// Name distinguishes the lists of one parent.
	Name string
	// From maps every table that Read uses to the column that holds the full name of the child or of the parent.
	From map[string]string
	// Read returns the values of the children named first through last, in name order. It must depend only on the rows
	// of these children and their parent.
	Read func(ctx context.Context, q Querier, first, last string) ([]T, error)
	// Child returns the full name of the child that a value belongs to.
	Child func(*T) string
}

// Of returns the values of all children, or of those in an Excerpt. The caller owns the slice but must not modify
// anything its values point to.
func (d Derived[T]) Of(ctx context.Context, q Querier, parent string) ([]T, error) {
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

func (d Derived[T]) version(ctx context.Context, q Querier, parent string) (uint64, error) {
	_, version, err := d.current(ctx, q, parent)
	return version, err
}

// current returns the cached list itself, and a number that changes whenever one of its values does.
func (d Derived[T]) current(ctx context.Context, q Querier, parent string) (values []T, version uint64, err error) {
	all := func() ([]T, error) { return d.Read(ctx, q, parent+"/", parent+"0") } // '0' follows '/'
	ls := listsOf(q)
	if ls == nil {
		values, err = all()
		return values, 0, err
	}
	l, err := ls.find(ctx, q, parent, d.Name, d.From)
	if err != nil {
		return nil, 0, err
	}
	values, held := l.values.([]T)
	l.values = nil // do not keep a half-updated list after an error
	changed := true
	if held {
		values, changed, err = d.refresh(ctx, q, values, l.written)
	} else {
		values, err = all()
	}
	if err != nil {
		return nil, 0, err
	}
	if changed {
		ls.versions++
		l.version = ls.versions
	}
	l.values, l.size = values, len(values)
	clear(l.written)
	if held && ls.verify {
		fresh, err := all()
		if err != nil || len(fresh)+len(values) > 0 {
			l.mustEqual(values, fresh, err)
		}
	}
	return values, l.version, nil
}

// find returns the bounds of a child's values.
func (d Derived[T]) find(values []T, child string) (from, to int) {
	return sort.Search(len(values), func(i int) bool { return d.Child(&values[i]) >= child }),
		sort.Search(len(values), func(i int) bool { return d.Child(&values[i]) > child })
}

// refresh replaces the values of some children.
func (d Derived[T]) refresh(ctx context.Context, q Querier, values []T, children map[string]bool) (_ []T, changed bool, err error) {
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

const (
	// maxLists is how many lists are cached: enough for about a dozen rings that change at the same time.
	maxLists = 256
	// fewWritten plus half the list is how many written children are reread one by one. Beyond that one query is cheaper.
	fewWritten = 8
)

// lists caches the writer's derived lists. SQLite reports every written row, so handlers need not invalidate anything.
type lists struct {
	// kept has the most recently used list last.
	kept []*list
	// tables holds every table that a cached list depends on.
	tables map[string]bool
	// schema is SQLite's schema_version at the time the lists were built.
	schema int64
	// checked is true if only SELECT statements have run since schema was read.
	checked bool
	// versions is the newest version of any list.
	versions uint64
	verify   bool
	// reader is true in a read transaction, whose rows never change.
	reader bool
}

// listsOf returns the cache behind q, or nil.
func listsOf(q Querier) *lists {
	if s, ok := Whole(q).(*session); ok {
		return s.lists
	}
	return nil
}

type list struct {
	parent, name string
	// columns is Derived.From, with positions in place of names.
	columns map[string]int
	// values covers size children. It is nil if the whole list must be reread.
	values  any
	size    int
	version uint64
	// key holds the other inputs of an Index or a Summary.
	key string
	// written are the children whose values are out of date.
	written map[string]bool
}

// mustEqual panics if a cached value differs from the one that was just built from the rows.
func (l *list) mustEqual(kept, fresh any, err error) {
	if err != nil || !reflect.DeepEqual(kept, fresh) {
		panic(fmt.Sprintf("state: the list %q of %s differs from its rows (%v):\nkept %+v\nrows %+v", l.name, l.parent, err, kept, fresh))
	}
}

// keepLists installs the hooks that keep the cache current. Call it before preparing any statement: without a hook,
// SQLite compiles a DELETE without WHERE so that it visits no rows.
func (s *session) keepLists(verify bool) error {
	s.lists = &lists{tables: map[string]bool{}, verify: verify}
	return s.hook(func(change sqlite.SQLitePreUpdateData) {
		s.lists.note(change)
		s.written.note(change)
	}, func() {
		s.lists.forget()
		s.indexed.forget()
	})
}

func (s *session) hook(row sqlite.PreUpdateHookFn, rollback sqlite.RollbackHookFn) error {
	return s.conn.Raw(func(c any) error {
		h, ok := c.(sqlite.HookRegisterer)
		if !ok {
			return fmt.Errorf("%T does not report the rows that it writes", c)
		}
		h.RegisterPreUpdateHook(row)
		h.RegisterRollbackHook(rollback)
		return nil
	})
}

func (ls *lists) forget() {
	ls.kept = nil
	clear(ls.tables)
}

// find returns the cached list, or a new one without values.
func (ls *lists) find(ctx context.Context, q Querier, parent, name string, from map[string]string) (*list, error) {
	if ls.reader {
		from = nil
	} else if !ls.checked {
		var schema int64
		if err := q.QueryRowContext(ctx, `SELECT schema_version FROM pragma_schema_version`).Scan(&schema); err != nil {
			return nil, err
		}
		if schema != ls.schema {
			ls.forget()
		}
		ls.schema, ls.checked = schema, true
	}
	if i := slices.IndexFunc(ls.kept, func(l *list) bool { return l.name == name && l.parent == parent }); i >= 0 {
		l := ls.kept[i]
		ls.kept = append(slices.Delete(ls.kept, i, i+1), l)
		return l, nil
	}
	l := &list{parent: parent, name: name, columns: map[string]int{}, written: map[string]bool{}}
	for table, column := range from {
		var at int
		if err := q.QueryRowContext(ctx, `SELECT cid FROM pragma_table_info(?) WHERE name = ?`, table, column).Scan(&at); err != nil {
			return nil, fmt.Errorf("column %s of %s: %w", column, table, err)
		}
		l.columns[table], ls.tables[table] = at, true
	}
	if len(ls.kept) == maxLists {
		ls.kept = slices.Delete(ls.kept, 0, 1)
	}
	ls.kept = append(ls.kept, l)
	return l, nil
}

// note is called by SQLite before it writes a row.
func (ls *lists) note(change sqlite.SQLitePreUpdateData) {
	if !ls.tables[change.TableName] {
		return
	}
	if change.Op != sqlite3.SQLITE_INSERT {
		ls.noteRow(change.TableName, change.Old)
	}
	if change.Op != sqlite3.SQLITE_DELETE {
		ls.noteRow(change.TableName, change.New)
	}
}

func (ls *lists) noteRow(table string, read func(...any) error) {
	var row []any
	for _, l := range ls.kept {
		at, uses := l.columns[table]
		if !uses || l.values == nil {
			continue
		}
		if len(row) <= at {
			if row = make([]any, at+1); read(row...) != nil {
				clear(row)
			}
		}
		name, known := row[at].(string)
		if below, ok := strings.CutPrefix(name, l.parent); ok && strings.HasPrefix(below, "/") {
			l.written[name] = true
		}
		if !known || name == l.parent || len(l.written) > fewWritten+l.size/2 {
			l.values = nil
		}
	}
}
