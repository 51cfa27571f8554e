package loginapi

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/login/username"
	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// maxListed limits each list in a plan, so that it fits one screen.
const maxListed = 6

// disableUser ends the person. Until the upgrade is finalized, the controllers can disable only the one account.
func (s *api) disableUser(ctx context.Context, in *struct {
	UserPath
	rest.Created
}) (*rest.One[User], error) {
	var err error
	if s.Env.Store.InForce(state.Release13) {
		err = s.endPerson(ctx, in.User, s.logins.EndPerson)
	} else {
		err = s.changeUser(ctx, in.User, clusterv1.ChangeUser_ACTION_DISABLE)
	}
	if err != nil {
		return nil, err
	}
	return s.userDetails(ctx, in.User)
}

func (s *api) endPerson(ctx context.Context, id string, end func(ctx context.Context, subject, actor string) error) error {
	u, err := s.logins.User(ctx, id)
	if err != nil {
		return err
	}
	accounts, err := state.Read(ctx, s.Env.Store, func(ctx context.Context, q state.Querier) ([]string, error) {
		return person.Own(ctx, q, u.Subject())
	})
	if err != nil {
		return err
	}

	loses := func(account, _ string) bool { return slices.Contains(accounts, account) }
	if err := s.authorizer.CheckAdministratorStays(ctx, s.logins.Sources, loses); err != nil {
		return err
	}
	return end(ctx, u.Subject(), rest.Actor(ctx))
}

// A leaving is what ends with a user, in the words of a plan.
type leaving struct{ accounts, credentials, others []string }

// readLeaving follows the commands: the operation disableAccountUser reaches no other account, and ends nothing that the user has
// handed on.
func (s *api) readLeaving(ctx context.Context, q state.Querier, u login.User, operation string) (l leaving, err error) {
	subjects := []string{u.Subject()}
	if operation != "disableAccountUser" && s.Env.Store.InForce(state.Release13) {
		if subjects, err = person.Own(ctx, q, u.Subject()); err != nil {
			return l, err
		}
	}

	for _, subject := range subjects {
		uid := u.UID
		if subject != u.Subject() {
			who, err := access.Resolve(ctx, q, subject, "", s.Env.Clock.Now())
			if fault.Is(err, fault.NotFound) || fault.Is(err, fault.Unauthenticated) {
				continue
			} else if err != nil {
				return l, err
			}
			l.accounts, uid = append(l.accounts, subject), who.UID
		}

		others, err := s.Holdings.Describe(ctx, q, subject, uid)
		if err != nil {
			return l, err
		}
		l.others = append(l.others, others...)

		if operation != "disableAccountUser" {
			credentials, err := s.Credentials.Ending(ctx, q, subject, s.Env.Clock.Now())
			if err != nil {
				return l, err
			}
			l.credentials = append(l.credentials, credentials...)
		}
	}
	return l, nil
}

// describeLeaving adds to a plan what stops with a user, and what does not.
func (s *api) describeLeaving(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	u, err := s.logins.User(ctx, resource.Last(c.Name))
	if err != nil {
		return err
	}
	if p.Version = u.UID; u.Source != login.Local && c.Method == http.MethodDelete {
		p.Add("the user can still log in through %s; disable the user to prevent that", u.Source)
	}

	ending, err := state.Read(ctx, s.Env.Store, func(ctx context.Context, q state.Querier) (leaving, error) {
		return s.readLeaving(ctx, q, u, c.Operation)
	})
	if err != nil {
		return err
	}
	accounts, ended, credentials, err := s.outliving(ctx, u)

	addList(p, "ends: the same person's account ", ending.accounts, "")
	addList(p, "ends: ", distinct(ending.credentials), "")
	addList(p, "stops: ", distinct(append([]string{"the user's jobs"}, ending.others...)), "")
	addList(p, "not changed: the same person's account ", without(accounts, append(ended, ending.accounts...)), "")
	addList(p, "keeps working: ", without(credentials, ending.credentials), "; `csm user get` lists all")

	var seen []string
	for _, secret := range s.secretsSeen(ctx, u) {
		seen = append(seen, secret.Label+"; run `"+secret.Command+"`")
	}
	addList(p, "has seen: ", seen, "; `csm user get` lists all once the user is disabled")

	stay := "stay valid"
	if s.Env.Store.InForce(state.Release13) {
		stay = "stay valid, and go on renewing"
	}
	p.Add("the files of applications that the user requested %s; `csm audit search --actor %q` finds them", stay, u.Subject())
	return err
}

// secretsSeen has no error, because an archive that is out of reach must not keep a person from being disabled.
func (s *api) secretsSeen(ctx context.Context, u login.User) []person.SeenSecret {
	var accounts []string
	var secrets []person.SeenSecret
	err := s.Env.Store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		if accounts, err = person.Own(ctx, q, u.Subject()); err != nil {
			return err
		}
		secrets, err = person.KeysSeen(ctx, q, accounts, s.Env.Clock.Now())
		return err
	})

	if err == nil && s.SecretsSeen != nil {
		var more []person.SeenSecret
		more, err = s.SecretsSeen(ctx, accounts)
		secrets = append(more, secrets...)
	}

	if err != nil {
		s.Env.Logger.Warn("failed to find the secrets that a user has seen", "user", u.Subject(), "error", err)
		secrets = append(secrets, person.SeenSecret{Resource: u.Name(), Label: "perhaps more, which CSM cannot look up now",
			Command: "csm user get " + u.Name()})
	}
	return secrets
}

func distinct(lines []string) []string { return slices.Compact(slices.Sorted(slices.Values(lines))) }

func without(lines, removed []string) []string {
	return slices.DeleteFunc(lines, func(line string) bool { return slices.Contains(removed, line) })
}

func addList(p *plan.Plan, prefix string, lines []string, hint string) {
	for _, line := range lines[:min(len(lines), maxListed)] {
		p.Add("%s%s", prefix, line)
	}
	if len(lines) > maxListed {
		p.Add("and %d more%s", len(lines)-maxListed, hint)
	}
}

// outliving returns the person's other accounts, those of them that have ended, and the credentials that work without the user.
func (s *api) outliving(ctx context.Context, u login.User) (accounts, ended, credentials []string, err error) {
	err = s.Env.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
		same, err := person.Accounts(ctx, q, u.Subject())
		if err != nil {
			return err
		}
		for _, subject := range same[1:] {
			_, err := access.Resolve(ctx, q, subject, "", s.Env.Clock.Now())
			if !fault.Is(err, fault.NotFound) {
				accounts = append(accounts, subject)
			}
			if fault.Is(err, fault.Unauthenticated) {
				ended = append(ended, subject)
			}
		}

		own, err := person.Own(ctx, q, u.Subject())
		if err != nil {
			return err
		}
		made, err := s.Credentials.ByMaker(ctx, q, s.Env.Clock.Now())
		for _, subject := range own {
			credentials = append(credentials, without(made[subject], credentials)...)
		}
		return err
	})
	return accounts, ended, credentials, err
}

// existingAccounts spells subjects as logins do, and refuses any but those of users and certificate holders.
func (s *api) existingAccounts(ctx context.Context, subjects *[]string) (*[]string, error) {
	if subjects == nil {
		return nil, nil
	}
	var all []string
	for _, subject := range *subjects {
		u, err := s.logins.User(ctx, username.IDOfSubject(subject))
		if name, ok := strings.CutPrefix(subject, rest.CertificateSubject("")); ok {
			_, err = access.New(s.Env.Store, s.Env.Log).Admin(ctx, name)
		} else if err == nil {
			subject = u.Subject()
		}
		if fault.Is(err, fault.NotFound) {
			return nil, fault.New(fault.NotFound, "no-subject", "there is no user or certificate holder %.100q", subject).
				Do("`csm access report` lists them; a user of a directory appears after the first login")
		} else if err != nil {
			return nil, err
		}
		all = append(all, subject)
	}
	return &all, nil
}

var leaverCredentials = health.Define(health.Kind{Type: "leaver-credentials", Scope: health.System,
	Severity: health.Warning, Check: health.CheckControllers, Advice: true,
	Doc: "A disabled user made credentials that still work."})

// leaverConditions reports working credentials whose maker was disabled without an administrator seeing the plan.
func (s *api) leaverConditions(ctx context.Context) ([]health.Condition, error) {
	return state.Read(ctx, s.Env.Store, func(ctx context.Context, q state.Querier) (out []health.Condition, _ error) {
		users, err := login.AllUsers(ctx, q)
		if users = slices.DeleteFunc(users, func(u login.User) bool { return !u.DisabledUnseen() }); len(users) == 0 {
			return nil, err
		}
		made, err := s.Credentials.ByMaker(ctx, q, s.Env.Clock.Now())
		for _, u := range users {
			if left := made[u.Subject()]; len(left) > 0 {
				out = append(out, leaverCredentials.On(u.Name(), "%s is disabled (%s), but made credentials that still work: %d",
					u.Subject(), u.DisabledBy, len(left)).
					Fix("review them with `csm user get "+u.Name()+"`; to keep them, run {}", "csm user disable "+u.Name()+" --only-this-account"))
			}
		}
		return out, err
	})
}
