package accessapi

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// WhoAmI describes the caller, and what it may do where.
type WhoAmI struct {
	Name           string    `json:"name" doc:"resource name of the user, API key or certificate holder; empty if it has none"`
	Actor          string    `json:"actor" doc:"as audit entries name the caller"`
	Subject        string    `json:"subject" example:"user:alice" doc:"as role bindings name the caller"`
	Method         string    `json:"method" example:"password" doc:"how the caller logged in"`
	MFA            bool      `json:"mfa" doc:"the login included a second factor"`
	Limited        bool      `json:"limited" doc:"the credential has only a part of its subject's rights"`
	Groups         []string  `json:"groups"`
	ExpireTime     time.Time `json:"expireTime,omitzero" doc:"when the credential of this request expires"`
	CertificateEnd time.Time `json:"certificateNotAfter" doc:"the zero time without a client certificate"`

	Kind         string         `json:"kind" doc:"the same as role"`
	Role         string         `json:"role" doc:"admin or viewer if the caller has that role on the system, else none; see bindings"`
	Bindings     []rbac.Binding `json:"bindings" doc:"the roles of the caller and of its groups"`
	Applications []string       `json:"applications" doc:"the applications that the caller owns and may see"`
	Grants       []rbac.Grant   `json:"grants" doc:"what the caller may do where"`
	Permissions  []string       `json:"permissions" doc:"grants as lines of text"`
}

func (s *api) whoami() {
	s.Kind("admins", func(ctx context.Context, name string) (any, error) { return s.People.Admin(ctx, resource.Last(name)) })
	rest.Handle(s.API, huma.Operation{OperationID: "whoami", Method: http.MethodGet, Path: "/v1/whoami", Tags: tags,
		Summary: "Get the caller's identity, roles and permissions"}, rest.Authenticated,
		func(ctx context.Context, _ *struct{ rest.Read }) (*rest.Body[WhoAmI], error) {
			rights, err := s.rights(ctx)
			if err != nil {
				return nil, err
			}
			return &rest.Body[WhoAmI]{Body: describe(rest.PrincipalOf(ctx), rights, s.authorizer.Permissions())}, nil
		})
}

func describe(who *rest.Principal, rights *rbac.Rights, declared []string) WhoAmI {
	out := WhoAmI{Name: who.Name, Actor: who.Actor, Subject: who.Subject, Method: string(who.Method), MFA: who.MFA,
		Limited: who.Limit != nil, Groups: append([]string{}, rights.Groups...), ExpireTime: who.Expires,
		Role: string(summaryRole(rights)), Bindings: append([]rbac.Binding{}, rights.Bindings...),
		Applications: []string{}, Grants: rights.Grants(declared), Permissions: []string{}}
	out.Kind = out.Role
	if who.Leaf != nil {
		out.CertificateEnd = who.Leaf.NotAfter
	}
	visible := rights.Reach("application:get")
	for _, name := range rights.Applications {
		if visible.Covers(name) {
			out.Applications = append(out.Applications, name)
		}
	}
	for _, g := range out.Grants {
		scope, permissions := g.Scope, g.Permissions
		if scope == rest.SystemScope {
			scope = "*"
		}
		if len(permissions) == len(declared) {
			permissions = []string{"*:*"}
		}
		for _, permission := range permissions {
			out.Permissions = append(out.Permissions, permission+" on "+scope)
		}
	}
	return out
}

func summaryRole(rights *rbac.Rights) access.Role {
	has := func(role string) bool {
		return slices.ContainsFunc(rights.Bindings,
			func(b rbac.Binding) bool { return b.Role == role && b.Scope == rest.SystemScope })
	}
	switch {
	case has(rbac.Administrator):
		return access.Administrator
	case has(rbac.Viewer):
		return access.Viewer
	}
	return access.None
}
