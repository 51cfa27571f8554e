package loginapi

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/login/username"
	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// User is a local user, or a user of a directory or identity provider who has logged in.
type User struct {
	Name        string    `json:"name" example:"system/users/ada"`
	UID         string    `json:"uid"`
	ETag        string    `json:"etag"`
	Revision    uint64    `json:"revision"`
	CreateTime  time.Time `json:"createTime"`
	UpdateTime  time.Time `json:"updateTime"`
	Username    string    `json:"username" example:"ada"`
	Source      string    `json:"source" doc:"local, or the name of a directory or identity provider" example:"local"`
	Subject     string    `json:"subject" doc:"how role bindings name the user" example:"user:ada"`
	DisplayName string    `json:"displayName,omitempty" example:"Ada Lovelace"`
	Email       string    `json:"email,omitempty" example:"ada@example.org"`

	State             string    `json:"state" enum:"active,locked,disabled"`
	DisabledBy        string    `json:"disabledBy,omitempty" enum:"administrator,inactivity,directory,absence"`
	Failures          int       `json:"failures" doc:"failed logins in a row"`
	LockedUntil       time.Time `json:"lockedUntil,omitzero"`
	LastLoginTime     time.Time `json:"lastLoginTime,omitzero"`
	HasPassword       bool      `json:"hasPassword"`
	TemporaryPassword bool      `json:"temporaryPassword,omitempty" doc:"the user must change the password first"`
	MFA               bool      `json:"mfa" doc:"the user has a second factor in CSM"`

	Factors           []Factor `json:"factors,omitempty" doc:"not in lists"`
	RecoveryCodesLeft int      `json:"recoveryCodesLeft,omitempty" doc:"not in lists"`
	Groups            []string `json:"groups,omitempty" doc:"as the source last reported them; not in lists"`
	SamePerson        []string `json:"samePerson,omitempty" doc:"other accounts that count as this person in approvals; not in lists"`
	EndedAccounts     []string `json:"endedAccounts,omitempty" doc:"those of samePerson that are disabled or revoked; not in lists"`
	Credentials       []string `json:"credentials,omitempty" doc:"what the user made that works without the user; not in lists"`

	GroupRoles  []rbac.Binding      `json:"groupRoles,omitempty" doc:"roles through groups, if the caller may list role bindings; not in lists"`
	LocalGroups []string            `json:"localGroups,omitempty" doc:"CSM's own groups that have the user as a member; not in lists"`
	Secrets     []person.SeenSecret `json:"secrets,omitempty" doc:"what a disabled user has seen that still works; not in lists"`
}

// Factor is an authenticator app or a security key.
type Factor struct {
	ID          string    `json:"id" example:"k3v9q2ma"`
	Kind        string    `json:"kind" enum:"totp,webauthn"`
	Label       string    `json:"label" example:"phone"`
	CreateTime  time.Time `json:"createTime"`
	LastUseTime time.Time `json:"lastUseTime,omitzero"`
}

// LoginLink logs a user in once. It is shown only here.
type LoginLink struct {
	URL        string    `json:"url" example:"https://csm.example.org:9640/login#link=csml_…"`
	Token      string    `json:"token" doc:"for /v1/auth:redeemLink"`
	ExpireTime time.Time `json:"expireTime"`
}

// UserPath is the path of one user.
type UserPath struct {
	User string `path:"user" maxLength:"63" doc:"the last segment of the user's name" example:"ada"`
}

func (s *api) userOf(u login.User) User {
	out := User{Name: u.Name(), UID: u.UID, ETag: rest.Etag(u.Revision), Revision: u.Revision, CreateTime: u.CreateTime,
		UpdateTime: u.UpdateTime, Username: u.Username, Source: u.Source, Subject: u.Subject(), DisplayName: u.DisplayName,
		Email: u.Email, State: "active", DisabledBy: u.DisabledBy, Failures: u.Lock.Failures, LastLoginTime: u.LoginTime,
		HasPassword: u.HasPassword(), TemporaryPassword: u.Temporary, MFA: u.MFA}
	if u.Lock.Until.After(s.Clock.Now()) {
		out.State, out.LockedUntil = "locked", u.Lock.Until
	}
	if u.DisabledBy != "" {
		out.State = "disabled"
	}
	return out
}

func (s *api) userDetails(ctx context.Context, id string) (*rest.One[User], error) {
	u, err := s.logins.User(ctx, id)
	if err != nil {
		return nil, err
	}
	out := s.userOf(u)
	if out.Groups, err = s.logins.Groups(ctx, id); err != nil {
		return nil, err
	}
	if out.SamePerson, out.EndedAccounts, out.Credentials, err = s.outliving(ctx, u); err != nil {
		return nil, err
	}
	if out.LocalGroups, out.GroupRoles, err = s.groupsOf(ctx, u); err != nil {
		return nil, err
	}
	if u.DisabledBy != "" {
		out.Secrets = s.secretsSeen(ctx, u)
	}

	factors, err := s.logins.Factors(ctx, id)
	for _, f := range factors {
		if f.Kind == login.Recovery {
			out.RecoveryCodesLeft++
		} else {
			out.Factors = append(out.Factors, Factor{f.ID, f.Kind, f.Label, f.CreateTime, f.UseTime})
		}
	}
	return &rest.One[User]{ETag: out.ETag, Body: out}, err
}

// groupsOf returns a user's local groups, and the roles that any group gives her. For a disabled user, enabling would bring them back.
func (s *api) groupsOf(ctx context.Context, u login.User) (local []string, roles []rbac.Binding, _ error) {
	who, err := state.Read(ctx, s.Env.Store, u.Principal)
	if err != nil {
		return nil, nil, err
	}
	rights, err := s.authorizer.RightsOf(ctx, who)
	if err != nil {
		return nil, nil, err
	}
	reach, err := rest.ReachOf(ctx, "roleBinding:list")
	if err != nil {
		return nil, nil, err
	}

	for _, b := range rights.Bindings {
		if b.Subject != who.Subject && reach.Covers(b.Scope) {
			roles = append(roles, b)
		}
	}
	return without(slices.Clone(rights.Groups), who.Groups), roles, nil
}

const usersPath = "/v1/system/users"

func (s *api) users() {
	s.Kind("users", func(ctx context.Context, name string) (any, error) {
		u, err := s.logins.User(ctx, resource.Last(name))
		return s.userOf(u), err
	})
	op := operations("users")
	rest.Handle(s.API, s.Watchable(op(http.MethodGet, usersPath, "listUsers", "List users")), "user:list",
		func(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[User], error) {
			return page(ctx, s, in.List, "users", s.userOf, func(u login.User) string { return u.ID },
				func(after string, limit int) ([]login.User, error) { return s.logins.Users(ctx, after, limit) })
		})
	rest.Handle(s.API, op(http.MethodGet, usersPath+"/{user}", "getUser", "Get a user"), "user:get",
		func(ctx context.Context, in *struct {
			UserPath
			rest.Read
		}) (*rest.One[User], error) {
			return s.userDetails(ctx, in.User)
		})
	rest.Handle(s.API, created(op(http.MethodPost, usersPath, "createUser", "Create a local user")), "user:create",
		s.createUser)
	rest.Handle(s.API, op(http.MethodPost, usersPath+"/{user}:update", "updateUser",
		"Change a user's name, e-mail address or linked accounts"), "user:update", s.updateUser)
	rest.Handle(s.API, op(http.MethodPost, usersPath+"/{user}:setPassword", "setUserPassword",
		"Set a user's password, and end the user's sessions"),
		"user:setPassword", s.setPassword)
	rest.Handle(s.API, op(http.MethodPost, usersPath+"/{user}:createLoginLink", "createLoginLink",
		"Create a link that logs a user in once"), "user:createLoginLink", s.createLink)
	s.userActions()
}

func (s *api) userActions() {
	type input struct {
		UserPath
		rest.Created
	}
	op := operations("users")
	rest.Handle(s.API, op(http.MethodPost, usersPath+"/{user}:disable", "disableUser",
		"Disable a user, and end the person's other accounts, API keys, links and join tokens"), "user:disable", s.disableUser)

	for _, a := range []struct {
		verb, permission, summary string
		action                    clusterv1.ChangeUser_Action
	}{
		{"disableAccount", "user:disable", "Disable only this account of a person: its sessions and API keys end",
			clusterv1.ChangeUser_ACTION_DISABLE},
		{"enable", "user:enable", "Enable a disabled user", clusterv1.ChangeUser_ACTION_ENABLE},
		{"unlock", "user:unlock", "Unlock a user after failed logins", clusterv1.ChangeUser_ACTION_UNLOCK},
		{"logout", "session:revoke", "End all sessions of a user", clusterv1.ChangeUser_ACTION_LOG_OUT},
		{"resetMfa", "user:resetMfa", "Remove all second factors of a user", clusterv1.ChangeUser_ACTION_RESET_MFA},
	} {
		rest.Handle(s.API, op(http.MethodPost, usersPath+"/{user}:"+a.verb, a.verb+"User", a.summary), a.permission,
			func(ctx context.Context, in *input) (*rest.One[User], error) {
				if err := s.changeUser(ctx, in.User, a.action); err != nil {
					return nil, err
				}
				return s.userDetails(ctx, in.User)
			})
	}
	rest.Handle(s.API, op(http.MethodDelete, usersPath+"/{user}", "deleteUser", "Delete a user, and end the person's other accounts"), "user:delete",
		func(ctx context.Context, in *input) (*struct{}, error) {
			if s.Env.Store.InForce(state.Release13) {
				return nil, s.endPerson(ctx, in.User, s.logins.DeletePerson)
			}
			return nil, s.changeUser(ctx, in.User, clusterv1.ChangeUser_ACTION_DELETE)
		})
	s.Dangerous(rest.Danger{Verb: "reset MFA of",
		Effects: []string{"the user's sessions end", "a password alone logs the user in again"}},
		"resetMfaUser")
	s.Dangerous(rest.Danger{Effects: []string{"the user's sessions, API keys, second factors and role bindings are deleted"},
		Describe: s.describeLeaving}, "deleteUser")
	s.Dangerous(rest.Danger{Effects: []string{"the user's sessions and API keys end for good; the roles are kept"},
		Describe: s.describeLeaving}, "disableUser")
	s.Dangerous(rest.Danger{Verb: "disable", Effects: []string{"the user's sessions and API keys end for good; the roles are kept"},
		Describe: s.describeLeaving}, "disableAccountUser")
}

func (s *api) changeUser(ctx context.Context, id string, action clusterv1.ChangeUser_Action) (err error) {
	switch action {
	case clusterv1.ChangeUser_ACTION_RESET_MFA:
		err = s.checkMayActAs(ctx, id)
	case clusterv1.ChangeUser_ACTION_DISABLE, clusterv1.ChangeUser_ACTION_DELETE:
		err = s.authorizer.CheckAdministratorStays(ctx, s.logins.Sources,
			func(account, _ string) bool { return username.IDOfSubject(account) == id })
	}
	if err != nil {
		return err
	}
	return s.logins.ChangeUser(ctx, id, action, rest.Actor(ctx))
}

func (s *api) createUser(ctx context.Context, in *struct {
	rest.Created
	Body struct {
		Username    string `json:"username" maxLength:"400" doc:"printable characters except a slash" example:"ada"`
		DisplayName string `json:"displayName,omitempty" maxLength:"256" example:"Ada Lovelace"`
		Email       string `json:"email,omitempty" maxLength:"254" example:"ada@example.org"`
		Password    string `json:"password,omitempty" maxLength:"1024" format:"password" doc:"default: no password"`
		Temporary   bool   `json:"temporary,omitempty" doc:"the user must choose a new password at the first login"`
	}
}) (*rest.One[User], error) {
	b := in.Body
	if err := s.checkSetsPasswords(ctx); err != nil && b.Password != "" {
		return nil, err
	}
	u, err := s.logins.CreateUser(ctx, login.NewUser{Username: b.Username, DisplayName: b.DisplayName, Email: b.Email,
		Password: b.Password, Temporary: b.Temporary}, rest.Actor(ctx))
	return &rest.One[User]{ETag: rest.Etag(u.Revision), Body: s.userOf(u)}, err
}

// UserChange changes a user. A field that is left out keeps its value, and an empty one is cleared.
type UserChange struct {
	DisplayName *string   `json:"displayName,omitempty" maxLength:"256" example:"Ada Lovelace"`
	Email       *string   `json:"email,omitempty" maxLength:"254" example:"ada@example.org"`
	SamePerson  *[]string `json:"samePerson,omitempty" maxItems:"16" doc:"subjects of the person's other users and client certificates"`
}

func (s *api) updateUser(ctx context.Context, in *struct {
	UserPath
	rest.Created
	Body UserChange
}) (*rest.One[User], error) {
	others, err := s.existingAccounts(ctx, in.Body.SamePerson)
	if err != nil {
		return nil, err
	}
	if err := s.logins.UpdateUser(ctx, in.User, in.Body.DisplayName, in.Body.Email, others, rest.Actor(ctx)); err != nil {
		return nil, err
	}
	return s.userDetails(ctx, in.User)
}

func (s *api) setPassword(ctx context.Context, in *struct {
	UserPath
	rest.Created
	Body struct {
		Password  string `json:"password" maxLength:"1024" format:"password" example:"tulip gravel moon tax"`
		Temporary bool   `json:"temporary,omitempty" doc:"the user must choose a new password at the next login"`
	}
}) (*rest.One[User], error) {
	if err := cmp.Or(s.checkSetsPasswords(ctx), s.checkMayActAs(ctx, in.User)); err != nil {
		return nil, err
	}
	if err := s.logins.SetPassword(ctx, in.User, in.Body.Password, in.Body.Temporary, rest.Actor(ctx)); err != nil {
		return nil, err
	}
	return s.userDetails(ctx, in.User)
}

func (s *api) createLink(ctx context.Context, in *struct {
	UserPath
	rest.Created
	HTTP
	Body struct {
		TTL string `json:"ttl,omitempty" maxLength:"32" doc:"lifetime; 1h by default, 7d at most" example:"24h"`
	}
}) (*rest.Body[LoginLink], error) {
	ttl, err := rest.Span("ttl", in.Body.TTL)
	if err = cmp.Or(err, s.checkSetsPasswords(ctx), s.checkMayActAs(ctx, in.User)); err != nil {
		return nil, err
	}
	origin := s.origin(in.HTTP)
	if urls := s.logins.Config().URLs; len(urls) > 0 {
		origin = urls[0]
	}
	token, expires, err := s.logins.CreateLink(ctx, in.User, cmp.Or(ttl, login.DefaultLinkLifetime), rest.Actor(ctx))
	return &rest.Body[LoginLink]{Body: LoginLink{URL: origin + "/login#link=" + token, Token: token, ExpireTime: expires}}, err
}
