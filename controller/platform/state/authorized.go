package state

import (
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// AccessOutdated is the reason of a refusal of a command whose caller was authorised on an outdated state. Nothing was done.
// The proposer catches up, and authorises the caller again.
const AccessOutdated = "access-outdated"

func accessOutdated() *fault.Error {
	return fault.New(fault.Unavailable, AccessOutdated, "credentials or roles have changed since the request was authorised; nothing was done").
		Do("send the request again")
}

// CheckAuthorized refuses a command that was authorised at an index before the last write to a Module.AccessTables. Only the
// leader's answer counts. It is no part of the replicated state, so a later release may list further tables.
func (s *Store) CheckAuthorized(index uint64) *fault.Error {
	if index != 0 && index < s.accessChanged.Load() {
		return accessOutdated()
	}
	return nil
}

// accessWrites notices whether a batch writes a table that decides who may do what.
type accessWrites struct {
	tables map[string]bool
	seen   bool
}

func accessTablesOf(modules []Module) map[string]bool {
	tables := map[string]bool{}
	for _, m := range modules {
		for table := range strings.FieldsSeq(m.AccessTables) {
			tables[table] = true
		}
	}
	return tables
}

func (w *accessWrites) note(table string) { w.seen = w.seen || w.tables[table] }
