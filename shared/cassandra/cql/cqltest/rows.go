package cqltest

import (
	"maps"
	"slices"
	"strings"
)

// Row holds the encoded value of each column.
type Row map[string][]byte

// columnTypes has those columns of the system tables that are not text.
var columnTypes = map[string][]byte{"host_id": UUID, "rpc_address": Inet, "peer": Inet, "native_address": Inet, "native_port": Int,
	"can_login": Boolean, "is_superuser": Boolean, "tokens": TextSet, "member_of": TextSet, "permissions": TextSet, "replication": TextMap,
	"writetime(can_login)": Bigint, "writetime(salted_hash)": Bigint}

// Project answers a SELECT of these columns of a system table.
func Project(rows []Row, columns string) (a Answer) {
	names := strings.Split(columns, ", ")
	if columns == "*" && len(rows) > 0 {
		names = slices.Sorted(maps.Keys(rows[0]))
	}

	a.Rows = make([][][]byte, len(rows))
	for _, name := range names {
		column := Column{Name: name, Type: Varchar}
		if t, ok := columnTypes[name]; ok {
			column.Type = t
		}

		a.Columns = append(a.Columns, column)
		for i, r := range rows {
			a.Rows[i] = append(a.Rows[i], r[name])
		}
	}
	return a
}
