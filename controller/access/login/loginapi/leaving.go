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
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// maxListed limits each list in a plan.
const maxListed = 25

// describeLeaving adds to a plan what stops with a user, and what does not.
func (s *api) describeLeaving(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	u, err := s.logins.User(ctx, resource.Last(c.Name))
	if err != nil {
		return err
	}
	if p.Version = u.UID; u.Source != login.Local && c.Method == http.MethodDelete {
		p.Add("the user can still log in through %s; disable the user to prevent that", u.Source)
	}
	stopping, err := state.Read(ctx, s.Env.Store, func(ctx context.Context, q state.Querier) ([]string, error) {
		return s.Holdings.Describe(ctx, q, u.Subject(), u.UID)
	})
	if err != nil {
		return err
	}
	accounts, credentials, err := s.outliving(ctx, u)
	addList(p, "stops: ", append([]string{"the user's jobs"}, stopping...), "")
	addList(p, "not changed: the same person's account ", accounts, "")
	addList(p, "keeps working: ", credentials, "; `csm user get` lists all")
	p.Add("certificates that the user requested stay valid; `csm audit search --actor %q` finds them", u.Subject())
	return err
}

func addList(p *plan.Plan, prefix string, lines []string, hint string) {
	for _, line := range lines[:min(len(lines), maxListed)] {
		p.Add("%s%s", prefix, line)
	}
	if len(lines) > maxListed {
		p.Add("and %d more%s", len(lines)-maxListed, hint)
	}
}

// outliving returns the person's other accounts, and the credentials that work without the user.
func (s *api) outliving(ctx context.Context, u login.User) (accounts, credentials []string, err error) {
	err = s.Env.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
		same, err := person.Accounts(ctx, q, u.Subject())
		if err != nil {
			return err
		}
		for _, subject := range same[1:] {
			if _, err := access.Resolve(ctx, q, subject, "", s.Env.Clock.Now()); !fault.Is(err, fault.NotFound) {
				accounts = append(accounts, subject)
			}
		}
		made, err := s.Credentials.ByMaker(ctx, q, s.Env.Clock.Now())
		credentials = made[u.Subject()]
		return err
	})
	return accounts, credentials, err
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
					Fix("review them with `csm user get "+u.Name()+"`; to keep them, run {}", "csm user disable "+u.Name()))
			}
		}
		return out, err
	})
}
