package access

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// certificateLifetime is the longest validity of a holder's certificate.
const certificateLifetime = 30 * 24 * time.Hour

// Expired reports whether the holder's newest certificate has expired.
func (a Admin) Expired(now time.Time) bool { return !now.Before(a.NotAfter()) }

// NotAfter returns when the holder's newest certificate expires at the latest.
func (a Admin) NotAfter() time.Time { return a.UpdateTime.Add(certificateLifetime) }

// administrator is an account that can log in, and the subject through which it administers the system without an expiry.
type administrator struct{ account, source, through string }

// administrators returns every such pair. A user of a directory counts after a first login, and so does a group through
// such a user. A local user needs a password, because only an administrator can create a login link.
func administrators(ctx context.Context, q state.Querier, now time.Time) (all []administrator, _ error) {
	bindings, err1 := selectBindings(ctx, q, `role = ? AND scope = ?`, rbac.Administrator, rest.SystemScope)
	groups, err2 := Groups(ctx, q)
	holders, err3 := InState(ctx, q)
	users, err4 := login.AllUsers(ctx, q)
	if err := errors.Join(err1, err2, err3, err4); err != nil {
		return nil, err
	}
	facts, directoryGroups := rbac.Facts{Members: map[string][]string{}}, map[string]bool{}
	for _, b := range bindings {
		if b.ExpireTime.IsZero() {
			facts.Bindings = append(facts.Bindings, b.Binding)
		}
		if s, _ := rbac.ParseSubject(b.Subject); s.Kind == rbac.Group {
			directoryGroups[s.Source] = true
		}
	}
	for _, g := range groups {
		facts.Members[g.Subject()] = g.Members
	}
	policy := rbac.NewPolicy(facts)
	add := func(who *rest.Principal, source string) {
		for _, b := range policy.RightsOf(who).Bindings {
			all = append(all, administrator{who.Subject, source, b.Subject})
		}
	}
	for _, h := range holders {
		if h.State == Active && !h.Expired(now) {
			add(&rest.Principal{Subject: rest.CertificateSubject(resource.Last(h.Name))}, login.Local)
		}
	}
	for _, u := range users {
		if u.DisabledBy != "" || u.Source == login.Local && !u.HasPassword() {
			continue
		}
		who := &rest.Principal{Subject: u.Subject()}
		if directoryGroups[u.Source] {
			var err error
			if who, err = u.Principal(ctx, q); err != nil {
				return nil, err
			}
		}
		add(who, u.Source)
	}
	return all, nil
}

// CheckAdministratorStays refuses a change after which no administrator could log in. loses reports whether an account
// loses the role that it has through a subject. Unlike Apply, this check knows which sources are configured.
func (a *Authorizer) CheckAdministratorStays(ctx context.Context, sources login.Sources, loses func(account, through string) bool) error {
	configured, err := sources(ctx)
	if err != nil {
		return err
	}
	all, err := state.Read(ctx, a.read, func(ctx context.Context, q state.Querier) ([]administrator, error) {
		return administrators(ctx, q, a.clock.Now())
	})
	all = slices.DeleteFunc(all, func(x administrator) bool {
		return x.source != login.Local && !slices.ContainsFunc(configured, func(s login.Source) bool { return s.Info().Name == x.source })
	})
	if len(all) == 0 || slices.ContainsFunc(all, func(x administrator) bool { return !loses(x.account, x.through) }) {
		return err
	}
	return lastAdministrator()
}

// KeepAdministrator makes a change, and refuses it if it removed the system's last administrator.
func KeepAdministrator(a *state.Apply, change func() error) error {
	has := hasWorkingAdministrator
	before, err := has(a)
	if err == nil && !before {
		has = hasNamedAdministrator
		before, err = has(a)
	}
	if err != nil {
		return err
	}
	if err := change(); err != nil {
		return err
	}
	if after, err := has(a); err != nil || after || !before {
		return err
	}
	return lastAdministrator()
}

func lastAdministrator() error {
	return fault.New(fault.Refused, "last-administrator", "this would leave the system without an administrator who can log in").
		Do("first run `csm access grant administrator SUBJECT --system` for another person who has a password or has logged in")
}

func hasWorkingAdministrator(a *state.Apply) (bool, error) {
	all, err := administrators(a.Context(), a.Querier(), a.Now)
	return len(all) > 0, err
}

// hasNamedAdministrator is a weaker rule, which applies while no administrator is known to work.
// API keys, trust rules, revoked certificates and disabled users do not count, but any group of a directory does.
func hasNamedAdministrator(a *state.Apply) (found bool, err error) {
	disabled, err := login.DisabledSubjects(a)
	if err != nil {
		return false, err
	}
	list, err := json.Marshal(append([]string{}, disabled...))
	if err != nil {
		return false, err
	}
	canLogIn := func(column string) string {
		return column + ` NOT GLOB 'apikey:*' AND ` + column + ` NOT GLOB 'trustrule:*' AND NOT ` + isRevoked(column) +
			` AND ` + column + ` NOT IN (SELECT value FROM json_each(?1))`
	}
	query := `SELECT EXISTS (SELECT 1 FROM role_bindings b WHERE role = 'administrator' AND scope = 'system' AND ` +
		canLogIn("b.subject") + ` AND (b.subject NOT GLOB 'group:*' OR b.subject GLOB '*/*' OR EXISTS (
			SELECT 1 FROM group_members m WHERE 'group:' || m.group_id = b.subject AND ` + canLogIn("m.member") + `)))`
	err = a.QueryRow(query, string(list)).Scan(&found)
	return found, err
}
