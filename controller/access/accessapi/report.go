package accessapi

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// EffectiveRoles is what one account holds, directly and through its groups.
type EffectiveRoles struct {
	Name          string         `json:"name" example:"user:corp/alice" doc:"the subject"`
	DisplayName   string         `json:"displayName,omitempty" example:"Alice Example"`
	State         string         `json:"state" enum:"active,disabled,expired,unknown" doc:"unknown: a directory's group, or its user before the first login"`
	LastLoginTime time.Time      `json:"lastLoginTime,omitzero"`
	Bindings      []rbac.Binding `json:"bindings" doc:"each names the subject or the group that has the role"`
	Applications  []string       `json:"applications,omitempty" doc:"those that the subject or its groups own"`
}

func (s *api) report() {
	op := systemLevel.operation("listEffectiveRoles", http.MethodGet, "/effectiveRoles", "List people with their effective roles")
	op.Description = "Lists all users and certificate holders, and the other subjects that have a role. Also needs user:list."
	rest.Handle(s.API, op, "roleBinding:list", func(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[EffectiveRoles], error) {
		if err := cmp.Or(rest.Authorize(ctx, "user:list", rest.SystemScope), rest.PlainList(in.List, "effective roles")); err != nil {
			return nil, err
		}
		return rest.Paged(ctx, s.API, in.List, func(r EffectiveRoles) EffectiveRoles { return r },
			func(token string) ([]EffectiveRoles, string, error) { return s.reportPage(ctx, in.Size(), token) })
	})
}

// reportedAccount is a user, a certificate holder or neither.
type reportedAccount struct {
	user    login.User
	expired bool
}

func (s *api) reportPage(ctx context.Context, size int, token string) (page []EffectiveRoles, next string, _ error) {
	caller, err1 := s.rights(ctx)
	users, err2 := state.Read(ctx, s.Env.Store, login.AllUsers)
	holders, err3 := s.People.Admins(ctx)
	if err := cmp.Or(err1, err2, err3); err != nil {
		return nil, "", err
	}
	accounts := map[string]reportedAccount{}
	for _, subject := range caller.Policy.Subjects() {
		if parsed, _ := rbac.ParseSubject(subject); parsed.Kind != rbac.Group || parsed.Source != "" { // local groups have known members
			accounts[subject] = reportedAccount{}
		}
	}
	for _, u := range users {
		accounts[u.Subject()] = reportedAccount{user: u}
	}
	for _, h := range holders {
		accounts[rest.CertificateSubject(resource.Last(h.Name))] = reportedAccount{expired: h.Expired(s.Clock.Now())}
	}
	subjects, next := rest.SlicePage(slices.Sorted(maps.Keys(accounts)), func(subject string) string { return subject }, size, token)
	for _, subject := range subjects {
		row, err := s.effectiveRoles(ctx, caller.Policy, subject, accounts[subject])
		if err != nil {
			return nil, "", err
		}
		page = append(page, row)
	}
	return page, next, nil
}

func (s *api) effectiveRoles(ctx context.Context, policy *rbac.Policy, subject string, a reportedAccount) (EffectiveRoles, error) {
	who, blocked, err := s.resolve(ctx, subject)
	if blocked != "" && a.user.ID != "" { // show what enabling the user would bring back
		who, err = state.Read(ctx, s.Env.Store, a.user.Principal)
	}
	if err != nil {
		return EffectiveRoles{}, err
	}
	rights := policy.RightsOf(who)
	row := EffectiveRoles{Name: subject, DisplayName: a.user.DisplayName, State: "active", LastLoginTime: a.user.LoginTime,
		Bindings: append([]rbac.Binding{}, rights.Bindings...), Applications: rights.Applications}
	switch kind, _, _ := strings.Cut(subject, ":"); {
	case blocked != "":
		row.State = "disabled"
	case a.expired:
		row.State = "expired"
	case kind == rbac.Group, kind == rbac.User && a.user.ID == "":
		row.State = "unknown"
	}
	return row, nil
}
