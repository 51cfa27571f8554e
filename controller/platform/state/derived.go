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

// Derived describes a list that is made from the rows of a resource's children, such as the nodes of a cluster. Apply keeps the list, and
// reads a child again only after one of its rows was written. Readers read all children each time.
type Derived[T any] struct {
	// Name tells the lists of one parent apart.
	Name string
	// From names every table that Read uses, with the column that holds the full name of the child, or that of the parent.
	From map[string]string
	// Read gives the values of the children with names from first to last, in the order of those names. It must depend on nothing but
	// the rows of these children and of their parent.
	Read func(ctx context.Context, q Querier, first, last string) ([]T, error)
	// Child is the full name of the child that a value belongs to.
	Child func(*T) string
}

// Of gives the values of all children. The caller owns the slice, and must not change what its values point to.
func (d Derived[T]) Of(ctx context.Context, q Querier, parent string) ([]T, error) {
	all := func() ([]T, error) { return d.Read(ctx, q, parent+"/", parent+"0") } // '0' follows '/'
	w, ok := q.(*session)
	if !ok || w.lists == nil {
		return all()
	}
	l, err := w.lists.find(ctx, w, parent, d.Name, d.From)
	if err != nil {
		return nil, err
	}
	values, held := l.values.([]T)
	l.values = nil // an error must not leave half of the list behind
	if held {
		values, err = d.refresh(ctx, q, values, l.written)
	} else {
		values, err = all()
	}
	if err != nil {
		return nil, err
	}
	l.values, l.size = values, len(values)
	clear(l.written)
	if held && w.lists.verify {
		if fresh, err := all(); err != nil || len(fresh)+len(values) > 0 && !reflect.DeepEqual(fresh, values) {
			panic(fmt.Sprintf("state: the list %q of %s differs from its rows (%v):\nkept %+v\nrows %+v", d.Name, parent, err, values, fresh))
		}
	}
	return append([]T(nil), values...), nil
}

// refresh replaces the values of some children.
func (d Derived[T]) refresh(ctx context.Context, q Querier, values []T, children map[string]bool) ([]T, error) {
	for _, child := range slices.Sorted(maps.Keys(children)) { // in order: every controller must meet the same error first
		now, err := d.Read(ctx, q, child, child)
		if err != nil {
			return nil, err
		}
		from := sort.Search(len(values), func(i int) bool { return d.Child(&values[i]) >= child })
		to := sort.Search(len(values), func(i int) bool { return d.Child(&values[i]) > child })
		values = slices.Replace(values, from, to, now...)
	}
	return values, nil
}

const (
	// maxLists are kept: those of about a dozen rings that change at the same time.
	maxLists = 128
	// fewWritten children are always read one by one; when half of a list was written besides, one query for all is cheaper.
	fewWritten = 8
)

// lists are the derived lists of the writer. SQLite reports each row that is written, so a handler cannot forget to.
type lists struct {
	// kept has the most recently used list last.
	kept []*list
	// tables that any list was made from.
	tables map[string]bool
	// schema is SQLite's count of changes to the schema, when the lists were made.
	schema int64
	verify bool
}

type list struct {
	parent, name string
	// columns is Derived.From, with positions in place of names.
	columns map[string]int
	// values is a []T of this size; nil when all must be read.
	values any
	size   int
	// written are the children whose values are out of date.
	written map[string]bool
}

// keepLists must be called before any statement is prepared: without a hook SQLite compiles DELETE without WHERE to visit no row.
func (s *session) keepLists(verify bool) error {
	s.lists = &lists{tables: map[string]bool{}, verify: verify}
	return s.hook(s.lists.note, s.lists.forget)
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

// find gives a list that is kept, or a new one without values.
func (ls *lists) find(ctx context.Context, q Querier, parent, name string, from map[string]string) (*list, error) {
	var schema int64
	if err := q.QueryRowContext(ctx, `SELECT schema_version FROM pragma_schema_version`).Scan(&schema); err != nil {
		return nil, err
	}
	if schema != ls.schema {
		ls.forget()
		ls.schema = schema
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
