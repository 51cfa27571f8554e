package derived

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"

	sqlite "modernc.org/sqlite"
	sqlite3 "modernc.org/sqlite/lib"

	"github.com/cassandra-security-manager/csm/controller/platform/state/sqlconn"
)

const (
	// maxLists is how many lists are cached: enough for about a dozen rings that change at the same time.
	maxLists = 256
	// fewWritten plus half the list is how many written children are reread one by one. Beyond that one query is cheaper.
	fewWritten = 8
)

// Cache holds the lists of one connection. SQLite reports every written row, so handlers need not invalidate anything.
type Cache struct {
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
	// shared has the lists of the readers. began is its number of commits before the read transaction began.
	shared *Shared
	began  uint64
	reads  *Reads
}

// ForWriter returns a cache that outlasts transactions, and reports its writes to shared. With verify, each use compares a cached value
// with the rows.
func ForWriter(shared *Shared, verify bool) *Cache {
	return &Cache{tables: map[string]bool{}, shared: shared, verify: verify}
}

// ForReader returns a cache for one read transaction, which must not have read anything yet. reads may be nil.
func ForReader(shared *Shared, reads *Reads, verify bool) *Cache {
	return &Cache{reader: true, shared: shared, began: shared.finishedCommits(), reads: reads, verify: verify}
}

// verifiesDecisions is false in a reader, which verifies only what it takes from other readers.
func (c *Cache) verifiesDecisions() bool { return c.verify && !c.reader }

// Holder is a Querier that has a Cache. Any other Querier reads each list from the rows.
type Holder interface{ DerivedLists() *Cache }

// cacheOf returns the cache behind q, or nil.
func cacheOf(q sqlconn.Querier) *Cache {
	if h, ok := Whole(q).(Holder); ok {
		return h.DerivedLists()
	}
	return nil
}

// An identity names a list, and says which rows it is built from.
type identity struct {
	parent, name string
	// columns is List.From, with positions in place of names.
	columns map[string]int
}

type list struct {
	identity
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
func (id identity) mustEqual(kept, fresh any, err error) {
	if err != nil || !reflect.DeepEqual(kept, fresh) {
		panic(fmt.Sprintf("derived: the list %q of %s differs from its rows (%v):\nkept %+v\nrows %+v", id.name, id.parent, err, kept, fresh))
	}
}

// NoteStatement must be called before any statement that may change the schema.
func (c *Cache) NoteStatement() { c.checked = false }

// Forget drops all lists. It must be called after a rollback.
func (c *Cache) Forget() {
	c.kept = nil
	clear(c.tables)
}

// find returns the cached list, or a new one without values.
func (c *Cache) find(ctx context.Context, q sqlconn.Querier, parent, name string, from map[string]string) (*list, error) {
	if c.reader {
		from = nil
	}
	if !c.checked { // in a reader, this query also fixes the snapshot before any shared value is taken
		var schema int64
		if err := q.QueryRowContext(ctx, `SELECT schema_version FROM pragma_schema_version`).Scan(&schema); err != nil {
			return nil, err
		}
		if schema != c.schema {
			c.Forget()
		}
		c.schema, c.checked = schema, true
	}
	if i := slices.IndexFunc(c.kept, func(l *list) bool { return l.name == name && l.parent == parent }); i >= 0 {
		l := c.kept[i]
		c.kept = append(slices.Delete(c.kept, i, i+1), l)
		return l, nil
	}
	columns, err := findColumns(ctx, q, from)
	if err != nil {
		return nil, err
	}
	for table := range columns {
		c.tables[table] = true
	}

	l := &list{identity: identity{parent, name, columns}, written: map[string]bool{}}
	if len(c.kept) == maxLists {
		c.kept = slices.Delete(c.kept, 0, 1)
	}
	c.kept = append(c.kept, l)
	return l, nil
}

func findColumns(ctx context.Context, q sqlconn.Querier, from map[string]string) (map[string]int, error) {
	columns := map[string]int{}
	for table, column := range from {
		var at int
		if err := q.QueryRowContext(ctx, `SELECT cid FROM pragma_table_info(?) WHERE name = ?`, table, column).Scan(&at); err != nil {
			return nil, fmt.Errorf("column %s of %s: %w", column, table, err)
		}
		columns[table] = at
	}
	return columns, nil
}

// NoteChange must be called before SQLite writes a row.
func (c *Cache) NoteChange(change sqlite.SQLitePreUpdateData) {
	if change.Op != sqlite3.SQLITE_INSERT {
		c.noteRow(&row{table: change.TableName, read: change.Old})
	}
	if change.Op != sqlite3.SQLITE_DELETE {
		c.noteRow(&row{table: change.TableName, read: change.New})
	}
}

func (c *Cache) noteRow(r *row) {
	c.shared.noteRow(r)
	if !c.tables[r.table] {
		return
	}

	for _, l := range c.kept {
		if l.values == nil {
			continue
		}

		child, isAll := l.affectedBy(r)
		if child != "" {
			l.written[child] = true
		}
		if isAll || isMostOf(len(l.written), l.size) {
			l.values = nil
		}
	}
}

// isMostOf reports whether one query for a whole list is cheaper than one for each written child.
func isMostOf(written, size int) bool { return written > fewWritten+size/2 }

// A row is being written. It reads its columns only as far as they are needed.
type row struct {
	table   string
	read    func(...any) error
	columns []any
}

func (r *row) text(at int) (string, bool) {
	if len(r.columns) <= at {
		if r.columns = make([]any, at+1); r.read(r.columns...) != nil {
			clear(r.columns)
		}
	}

	text, ok := r.columns[at].(string)
	return text, ok
}

// affectedBy returns the child that a row belongs to, if any. isAll is true if the row may affect every child.
func (id identity) affectedBy(r *row) (child string, isAll bool) {
	at, uses := id.columns[r.table]
	if !uses {
		return "", false
	}

	name, known := r.text(at)
	if below, ok := strings.CutPrefix(name, id.parent); ok && strings.HasPrefix(below, "/") {
		return name, false
	}
	return "", !known || name == id.parent
}
