package report

import (
	"context"
	"path"

	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Holding names the schedules that run for a user. They find their user by the permanent ID. One that was stored
// without it knows only the name, so it stops for good when the name is given up.
var Holding = person.Holding{
	Rename: func(a *state.Apply, from, _ string) error {
		return orphan(a, func(who *rest.Principal) bool { return who.Subject == from })
	},
	Describe: func(ctx context.Context, q state.Querier, subject, uid string) ([]string, error) {
		names, err := schedulesOf(ctx, q, func(who *rest.Principal) bool {
			return who.UID == "" && who.Subject == subject || who.UID != "" && who.UID == uid
		})
		for i, name := range names {
			names[i] = "the schedule " + name + ", until another user saves it"
		}
		return names, err
	},
}

// orphanNamesakes keeps a new trust rule or user from running the schedules of a deleted one with the same name.
func orphanNamesakes(a *state.Apply, created string) error {
	if collection := path.Base(path.Dir(created)); collection != "trustRules" && collection != "users" {
		return nil
	}
	return orphan(a, func(who *rest.Principal) bool { return who.Name == created })
}

// orphan stops the matching schedules that know no permanent ID, until they are saved again.
func orphan(a *state.Apply, matches func(*rest.Principal) bool) error {
	names, err := schedulesOf(a.Context(), a.Querier(), func(who *rest.Principal) bool { return who.UID == "" && matches(who) })
	for _, name := range names {
		if err == nil {
			_, err = a.Exec(`UPDATE report_schedules SET principal = x'' WHERE name = ?`, name)
		}
	}
	return err
}

// schedulesOf returns the names of the schedules whose principal matches.
func schedulesOf(ctx context.Context, q state.Querier, matches func(*rest.Principal) bool) (names []string, _ error) {
	all, err := state.Collect(ctx, q, func(row state.Scanner) (c ReportSchedule, err error) {
		err = row.Scan(&c.Name, &c.principal)
		return c, err
	}, `SELECT name, principal FROM report_schedules ORDER BY name`)
	for _, c := range all {
		who, err := jobs.DecodePrincipal(c.principal)
		if err == nil && matches(who) {
			names = append(names, c.Name)
		}
	}
	return names, err
}
