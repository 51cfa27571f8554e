package loginapi

import (
	"context"
	"net/http"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Session is one login of a user.
type Session struct {
	Name        string    `json:"name" example:"system/sessions/4xq7…"`
	Revision    uint64    `json:"revision"`
	User        string    `json:"user" example:"system/users/ada"`
	Subject     string    `json:"subject" example:"user:ada"`
	Method      string    `json:"method" enum:"password,link,ldap,oidc"`
	MFA         bool      `json:"mfa" doc:"a second factor was verified"`
	Browser     bool      `json:"browser" doc:"the tokens are in cookies"`
	Current     bool      `json:"current,omitempty" doc:"this request uses the session"`
	Address     string    `json:"address" doc:"of the last login or refresh" example:"192.0.2.7"`
	UserAgent   string    `json:"userAgent,omitempty"`
	CreateTime  time.Time `json:"createTime"`
	RefreshTime time.Time `json:"refreshTime"`
	IdleTime    time.Time `json:"idleTime" doc:"when the session ends unless it is refreshed"`
	ExpireTime  time.Time `json:"expireTime" doc:"when the session ends at the latest"`
}

func sessionOf(ctx context.Context, x login.Session) Session {
	name := login.SessionPrefix + x.ID
	return Session{Name: name, Revision: x.Revision, User: login.UserPrefix + x.User, Subject: x.Subject, Method: x.Method,
		MFA:     x.MFA,
		Browser: x.Browser, Current: name == rest.PrincipalOf(ctx).Session, Address: x.Address, UserAgent: x.UserAgent,
		CreateTime: x.CreateTime, RefreshTime: x.RefreshTime, IdleTime: x.IdleTime, ExpireTime: x.ExpireTime}
}

// SigningKey is a key that signs access tokens. /v1/auth/jwks.json has its public half.
type SigningKey struct {
	Name       string    `json:"name" example:"system/signingKeys/m2c7…"`
	State      string    `json:"state" enum:"signing,retiring"`
	Bits       int       `json:"bits" example:"4096"`
	CreateTime time.Time `json:"createTime"`
	RetireTime time.Time `json:"retireTime,omitzero" doc:"when its tokens stop working"`
}

func signingKeyOf(k *login.TokenKey) SigningKey {
	out := SigningKey{Name: login.TokenKeyPrefix + k.ID, State: "signing", Bits: k.Public.N.BitLen(), CreateTime: k.CreateTime,
		RetireTime: k.RetireTime}
	if !k.RetireTime.IsZero() {
		out.State = "retiring"
	}
	return out
}

// SessionPath is the path of one session.
type SessionPath struct {
	Session string `path:"session" maxLength:"63" example:"4xq7tm2kd5hvw3yzr6bnc4fj7a"`
}

func (s *api) listSessions(ctx context.Context, user string, l rest.List) (*rest.PageOutput[Session], error) {
	return page(ctx, s, l, "sessions", func(x login.Session) Session { return sessionOf(ctx, x) },
		func(x login.Session) string { return x.ID },
		func(after string, limit int) ([]login.Session, error) {
			return s.logins.Sessions(ctx, user, after, limit)
		})
}

func (s *api) sessions() {
	s.Kind("sessions", func(ctx context.Context, name string) (any, error) {
		x, err := s.logins.Session(ctx, resource.Last(name))
		return sessionOf(ctx, x), err
	})
	type revocation struct {
		SessionPath
		rest.Created
	}
	op := operations("sessions")
	rest.Handle(s.API, s.Watchable(op(http.MethodGet, "/v1/system/sessions", "listSessions",
		"List the open sessions of all users")),
		"session:list", func(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[Session], error) {
			return s.listSessions(ctx, "", in.List)
		})
	rest.Handle(s.API, op(http.MethodGet, usersPath+"/{user}/sessions", "listUserSessions",
		"List the open sessions of a user"), "session:list", func(ctx context.Context, in *struct {
		UserPath
		rest.List
	}) (*rest.PageOutput[Session], error) {
		if _, err := s.logins.User(ctx, in.User); err != nil {
			return nil, err
		}
		return s.listSessions(ctx, in.User, in.List)
	})
	rest.Handle(s.API, op(http.MethodPost, "/v1/system/sessions/{session}:revoke", "revokeSession", "End a session"),
		"session:revoke",
		func(ctx context.Context, in *revocation) (*struct{}, error) {
			return nil, s.logins.RevokeSession(ctx, in.Session, rest.Actor(ctx))
		})
	handleOwn(s, http.MethodGet, "/sessions", "listOwnSessions", "List your open sessions",
		func(ctx context.Context, user, _ string, in *struct{ rest.List }) (*rest.PageOutput[Session], error) {
			return s.listSessions(ctx, user, in.List)
		})
	handleOwn(s, http.MethodPost, "/sessions/{session}:revoke", "revokeOwnSession", "End one of your sessions",
		func(ctx context.Context, user, _ string, in *revocation) (*struct{}, error) {
			if x, err := s.logins.Session(ctx, in.Session); err != nil {
				return nil, err
			} else if x.User != user {
				return nil, login.NoSession(in.Session)
			}
			return nil, s.logins.RevokeSession(ctx, in.Session, rest.Actor(ctx))
		})
	s.signingKeys()
}

func (s *api) signingKeys() {
	op := operations("sessions")
	rest.KindAmong(s.API, "signingKeys", s.logins.TokenKeys, signingKeyOf)
	rest.Handle(s.API, s.Watchable(op(http.MethodGet, "/v1/system/signingKeys", "listSigningKeys", "List the keys that sign access tokens")),
		"signingKey:list", func(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[SigningKey], error) {
			if err := rest.PlainList(in.List, "signing keys"); err != nil {
				return nil, err
			}
			keys, err := s.logins.TokenKeys(ctx)
			return rest.Listed(ctx, s.API, in.List, keys, err, signingKeyOf,
				func(k *login.TokenKey) string { return login.TokenKeyPrefix + k.ID })
		})
	for verb, summary := range map[string]string{"rotate": "Replace the key that signs access tokens; sessions continue",
		"revoke": "Replace the key that signs access tokens, and end all sessions"} {
		rest.Handle(s.API, op(http.MethodPost, "/v1/system/signingKeys:"+verb, verb+"SigningKeys", summary), "signingKey:rotate",
			func(ctx context.Context, _ *struct{ rest.Created }) (*struct{}, error) {
				return nil, s.logins.RotateKey(ctx, verb == "revoke", rest.Actor(ctx))
			})
	}
	s.Dangerous(rest.Danger{Effects: []string{"the sessions of all users end, yours included",
		"API keys and client certificates keep working"}},
		"revokeSigningKeys")
}
