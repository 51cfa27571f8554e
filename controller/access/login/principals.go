package login

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/login/username"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// AllUsers returns every user, ordered by ID. It may run in Apply.
func AllUsers(ctx context.Context, q state.Querier) ([]User, error) {
	return state.Collect(ctx, q, scanUser, selectUser+`ORDER BY id`)
}

// Principal returns what a login of the user would give, with the groups that the source reported last.
func (u User) Principal(ctx context.Context, q state.Querier) (*rest.Principal, error) {
	groups, err := groupsOf(ctx, q, u.ID)
	return &rest.Principal{Actor: u.Subject(), Subject: u.Subject(), Groups: u.subjectsOf(groups), Name: u.Name(), UID: u.UID}, err
}

// subjectsOf replaces the names of a user's groups by their subjects.
func (u User) subjectsOf(groups []string) []string {
	for i, name := range groups {
		groups[i] = rest.GroupSubject(u.Source, name)
	}
	return groups
}

func (k APIKey) principal(ctx context.Context, q state.Querier, now time.Time) (*rest.Principal, error) {
	if !now.Before(k.ExpireTime) {
		return nil, fault.New(fault.Unauthenticated, "api-key-expired",
			"the API key %q expired at %s", k.Label, k.ExpireTime.Format(time.RFC3339)).
			Do("create a new one with `csm user apikey create`")
	}
	u, err := loadUser(ctx, q, k.User)
	if err = cmp.Or(err, u.checkEnabled()); err != nil {
		return nil, err
	}
	who := &rest.Principal{Actor: rest.APIKeySubject(k.ID), Subject: u.Subject(), Name: APIKeyPrefix + k.ID, UID: u.UID,
		Method: rest.ByAPIKey, Expires: k.ExpireTime, DependsOn: []string{u.Name(), APIKeyPrefix + k.ID}}
	if k.Scope != "" {
		who.Limit = &rest.Limit{Permissions: k.Permissions, Scopes: []string{k.Scope}}
	} else if len(k.Permissions) > 0 {
		who.Limit = &rest.Limit{Permissions: k.Permissions}
	}
	return who, nil
}

// Resolve returns the present principal of a user or an API key. A uid, if not empty, finds a user in place of the name.
// The fault is NotFound if there is no such account, and Unauthenticated if it is disabled or has expired.
func Resolve(ctx context.Context, q state.Querier, subject, uid string, now time.Time) (*rest.Principal, error) {
	if id, ok := strings.CutPrefix(subject, rest.APIKeySubject("")); ok {
		k, err := loadAPIKey(ctx, q, id)
		if err != nil {
			return nil, err
		}
		return k.principal(ctx, q, now)
	}
	var id string
	if uid == "" {
		id = username.IDOfSubject(subject)
	} else if _, err := state.Found(q.QueryRowContext(ctx, `SELECT id FROM login_users WHERE uid = ?`, uid).Scan(&id)); err != nil {
		return nil, err
	}
	u, err := loadUser(ctx, q, id)
	if err = cmp.Or(err, u.checkEnabled()); err != nil {
		return nil, err
	}
	return u.Principal(ctx, q)
}
