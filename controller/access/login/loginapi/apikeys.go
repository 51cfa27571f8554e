package loginapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// APIKey lets a program act for a local user.
type APIKey struct {
	Name        string    `json:"name" example:"system/apiKeys/7hq2mc4xk5tdw3yz"`
	Revision    uint64    `json:"revision"`
	Label       string    `json:"label" example:"deploy pipeline"`
	User        string    `json:"user" example:"system/users/ci"`
	Subject     string    `json:"subject" doc:"the key has the roles of this subject, within its limits" example:"user:ci"`
	Permissions []string  `json:"permissions,omitempty"`
	Scope       string    `json:"scope,omitempty" example:"tenants/default"`
	State       string    `json:"state" enum:"active,expired"`
	CreateTime  time.Time `json:"createTime"`
	ExpireTime  time.Time `json:"expireTime"`
	Renews      bool      `json:"renews,omitempty" doc:"each use moves expireTime; for a key without ttl that has only gateway:serve"`
	LastUseTime time.Time `json:"lastUseTime,omitzero" doc:"accurate to an hour"`
	Key         string    `json:"key,omitempty" doc:"the secret, for the header Authorization: Bearer; shown only at creation"`
}

// NewAPIKey describes a key to create.
type NewAPIKey struct {
	Label       string   `json:"label" minLength:"1" maxLength:"128" doc:"what the key is for" example:"deploy pipeline"`
	Permissions []string `json:"permissions,omitempty" maxItems:"64" doc:"allow only these, such as node:get or *:list"`
	Scope       string   `json:"scope,omitempty" maxLength:"256" doc:"allow only this tenant, cluster or application"`
	TTL         string   `json:"ttl,omitempty" maxLength:"32" doc:"lifetime; 90d by default" example:"30d"`
}

// APIKeyPath is the path of one API key.
type APIKeyPath struct {
	Key string `path:"apiKey" maxLength:"63" example:"7hq2mc4xk5tdw3yz"`
}

func (s *api) apiKeyOf(k login.APIKey) APIKey {
	out := APIKey{Name: login.APIKeyPrefix + k.ID, Revision: k.Revision, Label: k.Label, User: login.UserPrefix + k.User,
		Subject: k.Subject, Permissions: k.Permissions, Scope: k.Scope, State: "active", CreateTime: k.CreateTime,
		ExpireTime: k.ExpireTime, LastUseTime: k.UseTime, Renews: k.Renews && s.logins.Config().RenewsKeys()}
	if !s.Clock.Now().Before(k.ExpireTime) {
		out.State = "expired"
	}
	return out
}

func (s *api) apiKeys() {
	s.Kind("apiKeys", func(ctx context.Context, name string) (any, error) {
		k, err := s.logins.APIKey(ctx, resource.Last(name))
		return s.apiKeyOf(k), err
	})
	type deletion struct {
		APIKeyPath
		rest.Created
		Orphan bool `query:"orphan" doc:"keep the keys, login links and join tokens that were made with this key"`
	}
	op := operations("apiKeys")
	rest.Handle(s.API, s.Watchable(op(http.MethodGet, "/v1/system/apiKeys", "listApiKeys",
		"List the API keys of all users")), "apiKey:list",
		func(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[APIKey], error) {
			return s.listAPIKeys(ctx, "", in.List)
		})
	rest.Handle(s.API, op(http.MethodGet, usersPath+"/{user}/apiKeys", "listUserApiKeys", "List the API keys of a user"),
		"apiKey:list",
		func(ctx context.Context, in *struct {
			UserPath
			rest.List
		}) (*rest.PageOutput[APIKey], error) {
			if _, err := s.logins.User(ctx, in.User); err != nil {
				return nil, err
			}
			return s.listAPIKeys(ctx, in.User, in.List)
		})
	rest.Handle(s.API, created(op(http.MethodPost, usersPath+"/{user}/apiKeys", "createApiKey",
		"Create an API key for a user")), "apiKey:create", func(ctx context.Context, in *struct {
		UserPath
		rest.Created
		Body NewAPIKey
	}) (*rest.Body[APIKey], error) {
		return s.createAPIKey(ctx, in.User, in.Body)
	})
	rest.Handle(s.API, op(http.MethodDelete, "/v1/system/apiKeys/{apiKey}", "deleteApiKey", "Delete an API key"),
		"apiKey:delete",
		func(ctx context.Context, in *deletion) (*struct{}, error) {
			return nil, s.deleteAPIKey(ctx, in.Key, in.Orphan)
		})

	handleOwn(s, http.MethodGet, "/apiKeys", "listOwnApiKeys", "List your API keys",
		func(ctx context.Context, user, _ string, in *struct{ rest.List }) (*rest.PageOutput[APIKey], error) {
			return s.listAPIKeys(ctx, user, in.List)
		})
	handleOwn(s, http.MethodPost, "/apiKeys", "createOwnApiKey", "Create an API key that acts for you",
		func(ctx context.Context, user, session string, in *struct {
			rest.Created
			Body NewAPIKey
		}) (*rest.Body[APIKey], error) {
			if _, err := s.logins.RecentUser(ctx, session); err != nil {
				return nil, err
			}
			return s.createAPIKey(ctx, user, in.Body)
		})
	handleOwn(s, http.MethodDelete, "/apiKeys/{apiKey}", "deleteOwnApiKey", "Delete one of your API keys",
		func(ctx context.Context, user, _ string, in *deletion) (*struct{}, error) {
			if k, err := s.logins.APIKey(ctx, in.Key); err != nil {
				return nil, err
			} else if k.User != user {
				return nil, login.NoAPIKey(in.Key)
			}
			return nil, s.deleteAPIKey(ctx, in.Key, in.Orphan)
		})
}

// deleteAPIKey names what ends with the key, because the request has no plan.
func (s *api) deleteAPIKey(ctx context.Context, id string, keepMade bool) error {
	made, err := state.Read(ctx, s.Env.Store, func(ctx context.Context, q state.Querier) ([]string, error) {
		return s.Credentials.Ending(ctx, q, rest.APIKeySubject(id), s.Env.Clock.Now())
	})
	if err != nil {
		return err
	}

	err = s.logins.DeleteAPIKey(ctx, id, keepMade, rest.Actor(ctx))
	if rest.Effect(err) == nil && !keepMade && len(made) > 0 {
		rest.AddWarning(ctx, fmt.Sprintf("what was made with this key ends too (%d): %.500s", len(made), strings.Join(made, "; ")))
	}
	return err
}

func (s *api) listAPIKeys(ctx context.Context, user string, l rest.List) (*rest.PageOutput[APIKey], error) {
	return page(ctx, s, l, "API keys", s.apiKeyOf, func(k login.APIKey) string { return k.ID },
		func(after string, limit int) ([]login.APIKey, error) {
			return s.logins.APIKeys(ctx, user, after, limit)
		})
}

func (s *api) createAPIKey(ctx context.Context, user string, n NewAPIKey) (*rest.Body[APIKey], error) {
	ttl, err := rest.Span("ttl", n.TTL)
	if err = cmp.Or(err, s.checkMayActAs(ctx, user), checkLimits(n, s.Catalogue())); err != nil {
		return nil, err
	}
	k, secret, err := s.logins.CreateAPIKey(ctx, login.APIKey{User: user, Label: n.Label, Permissions: n.Permissions,
		Scope: n.Scope},
		ttl, rest.Actor(ctx))
	out := s.apiKeyOf(k)
	out.Key = secret
	return &rest.Body[APIKey]{Body: out}, err
}

var scopeSyntax = regexp.MustCompile(`^tenants/[a-z0-9][a-z0-9._-]*(/(clusters|applications)/[a-z0-9][a-z0-9._-]*)?$`)

// checkLimits refuses a mistyped limit, which would give a key that can do nothing.
func checkLimits(n NewAPIKey, catalogue rest.Permissions) error {
	if n.Scope != "" && !scopeSyntax.MatchString(n.Scope) {
		return fault.New(fault.Invalid, "bad-scope", "%.200q is not a tenant, a cluster or an application", n.Scope).
			Do("write tenants/T, tenants/T/clusters/C or tenants/T/applications/A")
	}
	for _, pattern := range n.Permissions {
		wantNoun, wantVerb, _ := strings.Cut(pattern, ":")
		known := false
		for permission := range catalogue {
			noun, verb, _ := strings.Cut(permission, ":")
			known = known || (wantNoun == "*" || wantNoun == noun) && (wantVerb == "*" || wantVerb == verb)
		}
		if !known {
			return fault.New(fault.Invalid, "bad-permission", "no permission matches %.80q", pattern).
				Do("write it like certificate:issue, certificate:* or *:list; `csm access role permissions` lists them")
		}
	}
	return nil
}
