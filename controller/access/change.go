package access

import (
	"encoding/json"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// maxRows limits the bindings, roles and applications of one scope, and the members of one group. Every controller
// keeps all of them in memory.
const maxRows = 10_000

// checkRoom refuses a new row if maxRows rows have this value in a column.
func checkRoom(a *state.Apply, table, what, column, value string) error {
	var n int
	if err := a.QueryRow(`SELECT count(*) FROM `+table+` WHERE `+column+` = ?`, value).Scan(&n); err != nil || n < maxRows {
		return err
	}
	return fault.New(fault.Refused, "too-many", "%s has %d %s, which is the limit", value, n, what).Do("remove some first")
}

// checkRevision refuses to create a resource that exists, or to replace one that has changed. A revision of 0 stands for
// no resource.
func checkRevision(name string, stored, expected uint64) error {
	switch {
	case stored == expected:
		return nil
	case expected == 0:
		return fault.New(fault.Conflict, "exists", "%s already exists", name).Do("update it, or choose another name")
	}
	return fault.New(fault.Stale, "etag", "%s has changed since you read it", name).Do("read it again, then decide")
}

func scanString(r state.Scanner) (s string, err error) {
	err = r.Scan(&s)
	return s, err
}

// stringList is a column that holds a JSON array of strings.
type stringList []string

// Scan implements sql.Scanner.
func (l *stringList) Scan(column any) error {
	text, _ := column.(string)
	return json.Unmarshal([]byte(text), l)
}

// String returns the column's value.
func (l stringList) String() string {
	text, _ := json.Marshal(append([]string{}, l...)) // strings always encode
	return string(text)
}
