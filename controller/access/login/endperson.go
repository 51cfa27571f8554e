package login

import (
	"context"
	"errors"
	"path"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access/login/username"
	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// LinkPrefix begins the name of a user's login link, which is no resource of the API.
const LinkPrefix = "system/loginLinks/"

// certificateEnded is the event that the command RevokeAdmin gets, so that one search finds both.
var certificateEnded = events.Type{Name: "person.revoke", Severity: events.Medium, Security: true,
	Doc: "The client certificates of a person were revoked."}

// EndPerson disables a user, and ends the person's other accounts with it. It needs state.Release13.
func (s *Service) EndPerson(ctx context.Context, subject, actor string) error {
	return s.revoke(ctx, state.Proposal{Actor: actor, Command: &clusterv1.EndPerson{Subject: subject}})
}

// DeletePerson is EndPerson that also deletes the user.
func (s *Service) DeletePerson(ctx context.Context, subject, actor string) error {
	return s.revoke(ctx, state.Proposal{Actor: actor, Command: &clusterv1.EndPerson{Subject: subject, Delete: true}})
}

// DisabledByAdministrator returns the subjects of the users whom a person has disabled. It may be called in Apply.
func DisabledByAdministrator(ctx context.Context, q state.Querier) ([]string, error) {
	return state.Collect(ctx, q, scanSubject, `SELECT source, username FROM login_users WHERE disabled_by = ? ORDER BY id`, byAdministrator)
}

func scanSubject(row state.Scanner) (string, error) {
	var u User
	err := row.Scan(&u.Source, &u.Username)
	return u.Subject(), err
}

func (hooks Hooks) endPerson(a *state.Apply, c *clusterv1.EndPerson) (*clusterv1.Empty, error) {
	accounts, err := person.Own(a.Context(), a.Querier(), c.Subject)
	if err != nil {
		return nil, err
	}

	end := func() error {
		for _, subject := range accounts {
			err := hooks.endAccount(a, subject)
			if isAbsent := fault.Is(err, fault.NotFound) && subject != c.Subject; err != nil && !isAbsent {
				return err
			}
		}
		if !c.Delete {
			return nil
		}

		u, err := loadUser(a.Context(), a.Querier(), username.IDOfSubject(c.Subject))
		if err != nil {
			return err
		}
		return hooks.delete(a, u)
	}

	if c.FromHost || hooks.KeepAdministrator == nil {
		return &clusterv1.Empty{}, end()
	}
	return &clusterv1.Empty{}, hooks.KeepAdministrator(a, end)
}

// endAccount returns a fault.NotFound if the account does not exist.
func (hooks Hooks) endAccount(a *state.Apply, subject string) error {
	if name, isCertificate := strings.CutPrefix(subject, rest.CertificateSubject("")); isCertificate {
		if hooks.RevokeCertificate == nil {
			return nil
		}
		if err := hooks.RevokeCertificate(a, name); err != nil {
			return err
		}

		a.Record(certificateEnded.On(resource.Admin(name)))
		return errors.Join(hooks.Made.End(a, subject), hooks.Holdings.Stop(a, subject))
	}

	u, err := loadUser(a.Context(), a.Querier(), username.IDOfSubject(subject))
	if err != nil {
		return err
	}
	if err := hooks.Made.End(a, u.Subject()); err != nil {
		return err
	}
	return hooks.disable(a, u, byAdministrator)
}

// endKeys deletes the API keys of a disabled user, so that enabling the user revives none.
func (hooks Hooks) endKeys(a *state.Apply, u User) error {
	if !a.InForce(state.Release13) {
		return nil
	}
	return hooks.deleteAPIKeys(a, `user = ?`, u.ID)
}

// EndAPIKey is person.Kind.End for API keys.
func (hooks Hooks) EndAPIKey(a *state.Apply, name string) error {
	return hooks.deleteAPIKeys(a, `id = ?`, path.Base(name))
}

// EndLink is person.Kind.End for login links.
func EndLink(a *state.Apply, name string) error {
	_, err := a.Exec(`DELETE FROM login_links WHERE user = ?`, strings.TrimPrefix(name, LinkPrefix))
	return err
}
