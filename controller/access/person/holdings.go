package person

import (
	"context"
	"errors"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Holding is what one feature stores under the subjects of users. Each part is optional. Rename and Stop run in Apply.
type Holding struct {
	// Rename replaces a subject. A deleted user gets a subject that no account can have.
	Rename func(a *state.Apply, from, to string) error
	// Stop ends what acts for a user who is disabled or deleted.
	Stop func(a *state.Apply, subject string) error
	// Describe returns a line for each thing that stops with the user, for a plan.
	Describe func(ctx context.Context, q state.Querier, subject, uid string) ([]string, error)
}

// RenameBy returns a Holding.Rename that runs statements, in which ?1 is the old subject and ?2 the new one.
func RenameBy(statements ...string) func(a *state.Apply, from, to string) error {
	return func(a *state.Apply, from, to string) error {
		for _, statement := range statements {
			if _, err := a.Exec(statement, from, to); err != nil {
				return err
			}
		}
		return nil
	}
}

// Holdings are those of all features. Their order decides the order of audit events, so a released one never changes.
type Holdings []Holding

// Rename gives all that one subject holds to another.
func (all Holdings) Rename(a *state.Apply, from, to string) error {
	for _, h := range all {
		if h.Rename == nil {
			continue
		}
		if err := h.Rename(a, from, to); err != nil {
			return err
		}
	}
	if a.InForce(state.Release13) {
		if err := RenameBy(`UPDATE OR REPLACE credential_origins SET subject = ?2 WHERE subject = ?1`)(a, from, to); err != nil {
			return err
		}
	}
	return RenameBy(`UPDATE OR REPLACE person_links SET subject = ?2 WHERE subject = ?1`,
		`UPDATE OR REPLACE credential_makers SET maker = ?2 WHERE maker = ?1`)(a, from, to)
}

// Stop ends all that acts for a subject.
func (all Holdings) Stop(a *state.Apply, subject string) error {
	for _, h := range all {
		if h.Stop == nil {
			continue
		}
		if err := h.Stop(a, subject); err != nil {
			return err
		}
	}
	return nil
}

// Release stops what acts for a deleted user, and frees the subject for another person.
func (all Holdings) Release(a *state.Apply, subject string) error {
	deleted := "user:local/deleted/" + strings.TrimPrefix(subject, "user:") // well-formed, but no local name has a slash
	return errors.Join(all.Stop(a, subject), SetLinks(a, subject, nil), all.Rename(a, subject, deleted))
}

// Describe lists what stops with a user.
func (all Holdings) Describe(ctx context.Context, q state.Querier, subject, uid string) (lines []string, _ error) {
	for _, h := range all {
		if h.Describe == nil {
			continue
		}
		some, err := h.Describe(ctx, q, subject, uid)
		if err != nil {
			return nil, err
		}
		lines = append(lines, some...)
	}
	return lines, nil
}

// A SeenSecret is a secret that a person has seen, and that goes on working without her, because a program depends on it.
type SeenSecret struct {
	Resource string `json:"resource" example:"tenants/default/bundles/orders-prod-eu"`
	Label    string `json:"label" example:"version 2 of the bundle orders-prod-eu"`
	Command  string `json:"command" example:"csm bundle renew orders-prod-eu --leaked" doc:"replaces it"`
}
