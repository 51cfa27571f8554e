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
}

// ForWriter returns a cache that outlasts transactions. With verify, each use compares a cached value with the rows.
func ForWriter(verify bool) *Cache { return &Cache{tables: map[string]bool{}, verify: verify} }

// ForReader returns a cache for one read transaction.
func ForReader() *Cache { return &Cache{reader: true} }

// Holder is a Querier that has a Cache. Any other Querier reads each list from the rows.
type Holder interface{ DerivedLists() *Cache }

// cacheOf returns the cache behind q, or nil.
func cacheOf(q sqlconn.Querier) *Cache {
	if h, ok := Whole(q).(Holder); ok {
		return h.DerivedLists()
	}
	return nil
}

type list struct {
	parent, name string
	// columns is List.From, with positions in place of names.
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
		panic(fmt.Sprintf("derived: the list %q of %s differs from its rows (%v):\nkept %+v\nrows %+v", l.name, l.parent, err, kept, fresh))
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
	} else if !c.checked {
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
	l := &list{parent: parent, name: name, columns: map[string]int{}, written: map[string]bool{}}
	for table, column := range from {
		var at int
		if err := q.QueryRowContext(ctx, `SELECT cid FROM pragma_table_info(?) WHERE name = ?`, table, column).Scan(&at); err != nil {
			return nil, fmt.Errorf("column %s of %s: %w", column, table, err)
		}
		l.columns[table], c.tables[table] = at, true
	}
	if len(c.kept) == maxLists {
		c.kept = slices.Delete(c.kept, 0, 1)
	}
	c.kept = append(c.kept, l)
	return l, nil
}

// NoteChange must be called before SQLite writes a row.
func (c *Cache) NoteChange(change sqlite.SQLitePreUpdateData) {
	if !c.tables[change.TableName] {
		return
	}
	if change.Op != sqlite3.SQLITE_INSERT {
		c.noteRow(change.TableName, change.Old)
	}
	if change.Op != sqlite3.SQLITE_DELETE {
		c.noteRow(change.TableName, change.New)
	}
}

func (c *Cache) noteRow(table string, read func(...any) error) {
	var row []any
	for _, l := range c.kept {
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
