package approval

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Holding keeps approvals with a renamed user, and cancels the open ones that a disabled or deleted user has requested
// or approved.
var Holding = person.Holding{
	Rename: person.RenameBy(`UPDATE approvals SET requester = ?2, person = ?2 WHERE requester = ?1`,
		`UPDATE approvals SET decider = ?2 WHERE decider = ?1`,
		`UPDATE first_approvers SET first_subject = ?2 WHERE first_subject = ?1`),
	Stop: func(a *state.Apply, subject string) error {
		open, err := dependingOn(a.Context(), a.Querier(), subject)
		for _, x := range open {
			a.Record(x.event(eventOfDecision[Cancelled]))
			if err := update(a, x.Name, `state = 'cancelled', decision_reason = ?`, subject+" was disabled or deleted"); err != nil {
				return err
			}
		}
		return err
	},
	Describe: func(ctx context.Context, q state.Querier, subject, _ string) ([]string, error) {
		open, err := dependingOn(ctx, q, subject)
		var lines []string
		for _, x := range open {
			lines = append(lines, "the request "+x.Name+" is cancelled")
		}
		return lines, err
	},
}

// dependingOn returns the approvals that a subject has requested or approved, and whose end is not recorded yet.
func dependingOn(ctx context.Context, q state.Querier, subject string) ([]Approval, error) {
	return state.Collect(ctx, q, scanApproval, selectApprovals+`WHERE ?2 IN (requester, decider, first_subject)
		AND state IN ('pending', 'approved') ORDER BY seq`, 0, subject)
}
