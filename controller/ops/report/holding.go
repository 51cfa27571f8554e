package report

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Holding names the schedules that run for a user. They find their user by the permanent ID. One that an earlier release
// saved knows only the name, so it stops for good when the name is given up.
var Holding = person.Holding{
	Rename: func(a *state.Apply, from, _ string) error {
		names, err := schedulesOf(a.Context(), a.Querier(), from, "")
		for _, name := range names {
			if err == nil {
				_, err = a.Exec(`UPDATE report_schedules SET principal = x'' WHERE name = ?`, name)
			}
		}
		return err
	},
	Describe: func(ctx context.Context, q state.Querier, subject, uid string) ([]string, error) {
		names, err := schedulesOf(ctx, q, subject, uid)
		for i, name := range names {
			names[i] = "the schedule " + name + ", until another user saves it"
		}
		return names, err
	},
}

// schedulesOf returns the schedules of the user with this UID, and those that know only this subject.
func schedulesOf(ctx context.Context, q state.Querier, subject, uid string) (names []string, _ error) {
	all, err := state.Collect(ctx, q, func(row state.Scanner) (c ReportSchedule, err error) {
		err = row.Scan(&c.Name, &c.principal)
		return c, err
	}, `SELECT name, principal FROM report_schedules ORDER BY name`)
	for _, c := range all {
		who, err := jobs.DecodePrincipal(c.principal)
		if err == nil && (who.UID == "" && who.Subject == subject || who.UID != "" && who.UID == uid) {
			names = append(names, c.Name)
		}
	}
	return names, err
}
