// Package selfcheck judges whether a Cassandra does its job: it reaches its own internode port and each data centre, agrees on
// the schema, and answers a login and a query. It only decides; package node asks Cassandra.
//
// A check that has never passed proves nothing about a change, so callers compare a report with what passed before.
package selfcheck

import (
	"maps"
	"slices"
	"time"
)

// The names of the checks.
const (
	OwnPort = "own-port"
	Schema  = "schema"
	Login   = "login"
	Query   = "query"
	// HostNames passes if each name that Cassandra dials is in the certificate that answers there.
	HostNames = "host-names"
	// datacenterPrefix and the name of a data centre make the name of its check.
	datacenterPrefix = "datacenter "
)

// Result is the outcome of one check.
type Result struct {
	Name string
	// Failure is empty if the check passed.
	Failure string
	// Untried is true if the agent could not ask Cassandra. Failure then says why.
	Untried bool
	// Refused is true if Cassandra works, but does not accept the agent's password.
	Refused bool
}

// Report holds the results for one Cassandra process. It lacks the checks that do not apply, such as a login without a password.
type Report struct {
	Process string
	// Time is when the checks began.
	Time    time.Time
	Results []Result
	// Clients counts the connections of each driver. It is nil if Cassandra did not list them.
	Clients map[string]int
}

// Result returns the zero Result for a check that does not apply.
func (r Report) Result(name string) Result {
	for _, result := range r.Results {
		if result.Name == name {
			return result
		}
	}
	return Result{}
}

// Passed returns the names of the checks that passed.
func (r Report) Passed() (names []string) {
	for _, result := range r.Results {
		if result.Failure == "" {
			names = append(names, result.Name)
		}
	}
	return names
}

// Lost returns the results of the named checks that have not passed.
func (r Report) Lost(names []string) []Result {
	return slices.DeleteFunc(slices.Clone(r.Results), func(result Result) bool {
		return result.Failure == "" || !slices.Contains(names, result.Name)
	})
}

// Absent returns the drivers that have not come back, sorted. before is Clients of an earlier report.
//
// A driver keeps one further connection to any one node, so a quarter of its connections may stay away.
func (r Report) Absent(before map[string]int) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(before)), func(driver string) bool {
		return r.Clients[driver] >= max(before[driver]*3/4, 1)
	})
}
