package approval

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Holding keeps approvals with a renamed user, and cancels the open requests of a disabled or deleted one.
var Holding = person.Holding{
	Rename: person.RenameBy(`UPDATE approvals SET requester = ?2, person = ?2 WHERE requester = ?1`,
		`UPDATE approvals SET decider = ?2 WHERE decider = ?1`,
		`UPDATE first_approvers SET first_subject = ?2 WHERE first_subject = ?1`),
	Stop: func(a *state.Apply, subject string) error {
		names, err := openRequestsOf(a.Context(), a.Querier(), subject)
		for _, name := range names {
			a.Record(eventOfDecision[Cancelled].On(name).With("requester", subject))
			if err := update(a, name, `state = 'cancelled', decision_reason = ?`, "the requester was disabled or deleted"); err != nil {
				return err
			}
		}
		return err
	},
	Describe: func(ctx context.Context, q state.Querier, subject, _ string) ([]string, error) {
		if inForce, err := state.InForce(ctx, q, person.Schema); !inForce {
			return nil, err
		}
		names, err := openRequestsOf(ctx, q, subject)
		for i, name := range names {
			names[i] = "the request " + name + " is cancelled"
		}
		return names, err
	},
}

func openRequestsOf(ctx context.Context, q state.Querier, subject string) ([]string, error) {
	return state.Collect(ctx, q, state.Text, `SELECT name FROM approvals WHERE requester = ? AND state IN ('pending', 'approved')
		ORDER BY seq`, subject)
}

// personOf returns the key under which a subject decides on an approval. Another account of the requester gets the
// requester's key, so that controllers of earlier releases refuse it too.
func (s *Approvals) personOf(ctx context.Context, name, subject string) (string, error) {
	x, err := s.Get(ctx, name)
	if err != nil {
		return "", err
	}
	if same, err := person.KnownSame(ctx, s.store, subject, x.Requester); err != nil || same {
		return x.person, err
	}
	return Person(subject), nil
}
