package directoryapi

import (
	"cmp"
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/access/directory"
	"github.com/cassandra-security-manager/csm/controller/access/ldap"
	"github.com/cassandra-security-manager/csm/controller/access/login/username"
	"github.com/cassandra-security-manager/csm/controller/access/oidc"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const collection = "system/identityProviders"

// IdentityProvider is an LDAP directory or an OIDC provider, as the controller that answers sees it.
type IdentityProvider struct {
	Name       string          `json:"name" example:"system/identityProviders/corp"`
	Kind       string          `json:"kind" enum:"ldap,oidc" example:"ldap"`
	Title      string          `json:"title" doc:"label on the login page" example:"Example Corp"`
	Controller string          `json:"controller" doc:"the controller that made the checks" example:"csm1"`
	Checks     []ProviderCheck `json:"checks"`
	User       *DirectoryUser  `json:"user,omitempty" doc:"the user that a test asked for"`
}

// ProviderCheck is the result of one check.
type ProviderCheck struct {
	Subject string    `json:"subject" doc:"a server, or what else was checked" example:"ldaps://ldap1.example.net"`
	State   string    `json:"state" enum:"passed,warning,failed,unknown" example:"passed"`
	Time    time.Time `json:"time,omitzero" doc:"when the check ended"`
	Reason  string    `json:"reason,omitempty" doc:"stable word for the problem" example:"directory-untrusted"`
	Problem string    `json:"problem,omitempty"`
	Remedy  string    `json:"remedy,omitempty"`
}

// DirectoryUser is a user as a login would see them now.
type DirectoryUser struct {
	Subject     string   `json:"subject" doc:"how role bindings name the user" example:"user:corp/alice"`
	DN          string   `json:"dn" example:"uid=alice,ou=people,dc=example,dc=net"`
	DisplayName string   `json:"displayName,omitempty" example:"Alice Example"`
	Email       string   `json:"email,omitempty" example:"alice@example.net"`
	Disabled    bool     `json:"disabled" doc:"the directory marks the account as disabled or expired"`
	Groups      []string `json:"groups" doc:"as role bindings name them" example:"[\"group:corp/dbas\"]"`
}

// ProviderPath names a source.
type ProviderPath struct {
	Provider string `path:"provider" maxLength:"63" example:"corp"`
}

func (a *api) providerRoutes(s *rest.API) {
	tags := []string{"identity providers"}
	rest.Handle(s, huma.Operation{OperationID: "listIdentityProviders", Method: http.MethodGet, Path: "/v1/" + collection,
		Tags: tags, Summary: "List the directories and identity providers of the controller that answers"}, "identityProvider:list",
		func(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[IdentityProvider], error) {
			return rest.Listed(ctx, s, in.List, a.sources, rest.PlainList(in.List, "identity providers"),
				func(x directory.Source) IdentityProvider { return a.providerOf(x, x.Status()) },
				func(x directory.Source) string { return collection + "/" + x.Info().Name })
		})
	rest.Handle(s, huma.Operation{OperationID: "testIdentityProvider", Method: http.MethodPost, Tags: tags,
		Path: "/v1/" + collection + "/{provider}:test", Summary: "Test the settings of a directory or identity provider",
		Description: "The controller that answers contacts every server. A failed check is not an error."},
		"identityProvider:test",
		func(ctx context.Context, in *struct {
			ProviderPath
			rest.Created
			Body struct {
				Username string `json:"username,omitempty" maxLength:"256" doc:"LDAP user to show" example:"alice"`
			}
		}) (*rest.Body[IdentityProvider], error) {
			result, err := a.test(ctx, in.Provider, username.Clean(in.Body.Username))
			return &rest.Body[IdentityProvider]{Body: result}, err
		})
}

func (a *api) source(name string) (directory.Source, error) {
	var names []string
	for _, s := range a.sources {
		if s.Info().Name == name {
			return s, nil
		}
		names = append(names, s.Info().Name)
	}
	return nil, fault.New(fault.NotFound, "no-login-source", "%s has no login source %.63q", a.env.Controller, name).
		Do("it has %s; add one under ldap or oidc in its controller.yaml, and restart it",
			cmp.Or(strings.Join(names, ", "), "none"))
}

func (a *api) providerOf(s directory.Source, servers []directory.Status) IdentityProvider {
	info := s.Info()
	p := IdentityProvider{Name: collection + "/" + info.Name, Kind: info.Kind, Title: info.Title,
		Controller: a.env.Controller}
	for _, st := range servers {
		p.add(st.Server, st.Time, st.Err, "failed")
	}
	for _, st := range sessionsOf(s) {
		p.add(st.Server, st.Time, st.Err, "warning")
	}
	return p
}

// sessionsOf returns nothing for a directory, which can always be asked again.
func sessionsOf(s directory.Source) []directory.Status {
	if p, ok := s.(*oidc.Provider); ok {
		return p.Sessions()
	}
	return nil
}

// add appends a check, whose state is failure if err is not nil.
func (p *IdentityProvider) add(subject string, at time.Time, err error, failure string) {
	c := ProviderCheck{Subject: subject, State: "passed", Time: at}
	if err != nil {
		f := fault.From(err)
		c.State, c.Reason, c.Problem, c.Remedy = failure, f.Reason, f.Message, f.Remedy
	} else if at.IsZero() {
		c.State = "unknown"
	}
	p.Checks = append(p.Checks, c)
}

func (a *api) test(ctx context.Context, name, user string) (IdentityProvider, error) {
	s, err := a.source(name)
	if err != nil {
		return IdentityProvider{}, err
	}
	if user != "" && s.Info().Kind != "ldap" {
		return IdentityProvider{}, fault.New(fault.Invalid, "no-user-lookup",
			"an OIDC provider describes a user only at a login").
			Do("let the user run `csm login --source %s` and `csm whoami`", name)
	}
	p := a.providerOf(s, s.Test(ctx))
	switch s := s.(type) {
	case *oidc.Provider:
		if p.Checks[0].State == "passed" {
			credentials, deviceFlow := s.TestClient(ctx)
			if p.add("client ID and secret", a.env.Clock.Now(), credentials, "failed"); credentials == nil {
				p.add("login from a terminal", a.env.Clock.Now(), deviceFlow, "warning")
			}
		}
	case *ldap.Directory:
		if user != "" {
			u, err := s.LookUp(ctx, user)
			if p.add("user "+user, a.env.Clock.Now(), err, "failed"); u != nil {
				p.User = userOf(u)
			}
		}
	}
	return p, nil
}

func userOf(u *ldap.User) *DirectoryUser {
	v := &DirectoryUser{Subject: rest.UserSubject(u.Source, username.Clean(u.Username)), DN: u.DN,
		DisplayName: u.DisplayName, Email: u.Email, Disabled: u.Disabled, Groups: []string{}}
	for _, g := range u.Groups {
		v.Groups = append(v.Groups, rest.GroupSubject(u.Source, g))
	}
	return v
}
