package keyspace

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Table describes a table, so that it can be created and compared with the ring's.
type Table struct {
	Name string
	// Partition, Clustering and Columns hold entries such as "fingerprint blob", with types as system_schema spells them.
	Partition, Clustering, Columns []string
	// Static columns have one value for each partition.
	Static []string
	// Descending is the order of all clustering columns.
	Descending bool
	// Options follow WITH. They are not compared, so a DBA may tune them.
	Options string
}

func (k *Keyspace) tables() []Table { return append([]Table{ownerTable}, k.Tables...) }

// CQL returns the statements that create the keyspace and its tables. They can be repeated.
func (k *Keyspace) CQL() []string {
	replication := []string{"'class': 'NetworkTopologyStrategy'"}
	for _, datacenter := range slices.Sorted(maps.Keys(k.Config.Replication)) {
		replication = append(replication, fmt.Sprintf("%s: %d", Literal(datacenter), k.Config.Replication[datacenter]))
	}
	all := []string{fmt.Sprintf("CREATE KEYSPACE IF NOT EXISTS %q WITH replication = {%s}", k.Config.Keyspace,
		strings.Join(replication, ", "))}
	for _, t := range k.tables() {
		all = append(all, t.cql(k.Config.Keyspace))
	}
	return all
}

// Literal returns text as a string constant of CQL.
func Literal(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

func (t Table) cql(keyspace string) string {
	key := append([]string{"(" + strings.Join(names(t.Partition), ", ") + ")"}, names(t.Clustering)...)
	columns := slices.Concat(t.Partition, t.Clustering, t.Columns)
	for _, c := range t.Static {
		columns = append(columns, c+" STATIC")
	}
	cql := fmt.Sprintf("CREATE TABLE IF NOT EXISTS %q.%s (%s, PRIMARY KEY (%s))", keyspace, t.Name,
		strings.Join(columns, ", "), strings.Join(key, ", "))
	var options []string
	if t.Descending {
		options = append(options, "CLUSTERING ORDER BY ("+strings.Join(names(t.Clustering), " DESC, ")+" DESC)")
	}
	if t.Options != "" {
		options = append(options, t.Options)
	}
	if len(options) > 0 {
		cql += " WITH " + strings.Join(options, " AND ")
	}
	return cql
}

func names(columns []string) (out []string) {
	for _, c := range columns {
		name, _, _ := strings.Cut(c, " ")
		out = append(out, name)
	}
	return out
}

// column is a row of system_schema.columns.
type column struct {
	typ, kind, order string
	position         int
}

func (c column) String() string {
	switch c.kind {
	case "partition_key":
		return fmt.Sprintf("%s, part %d of the partition key", c.typ, c.position+1)
	case "clustering":
		return fmt.Sprintf("%s, clustering column %d (%s)", c.typ, c.position+1, c.order)
	}
	return c.typ + ", " + c.kind
}

func (t Table) columns() map[string]column {
	all, order := map[string]column{}, "asc"
	if t.Descending {
		order = "desc"
	}
	add := func(entry string, c column) {
		name, typ, _ := strings.Cut(entry, " ")
		c.typ = typ
		all[name] = c
	}
	for i, entry := range t.Partition {
		add(entry, column{kind: "partition_key", order: "none", position: i})
	}
	for i, entry := range t.Clustering {
		add(entry, column{kind: "clustering", order: order, position: i})
	}
	for _, entry := range t.Static {
		add(entry, column{kind: "static", order: "none", position: -1})
	}
	for _, entry := range t.Columns {
		add(entry, column{kind: "regular", order: "none", position: -1})
	}
	return all
}

// actualTable is a table as the ring describes it.
type actualTable struct {
	columns map[string]column
	// ttl is default_time_to_live, in seconds.
	ttl int
}

// difference says why the ring's table cannot serve as t, or returns "". Further regular columns are allowed, because a
// newer release may have added them.
func (t Table) difference(actual actualTable) string {
	want := t.columns()
	for _, name := range slices.Sorted(maps.Keys(want)) {
		if have, ok := actual.columns[name]; !ok {
			return "it has no column " + name
		} else if have != want[name] {
			return fmt.Sprintf("its column %s is (%s), not (%s)", name, have, want[name])
		}
	}
	for _, name := range slices.Sorted(maps.Keys(actual.columns)) {
		if _, ok := want[name]; !ok && actual.columns[name].position >= 0 {
			return "its primary key also has the column " + name
		}
	}
	if actual.ttl > 0 {
		return "its default_time_to_live would delete records regardless of retention periods and legal holds"
	}
	return ""
}
