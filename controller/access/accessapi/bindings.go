package accessapi

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// RoleBinding gives a subject a role in a scope.
type RoleBinding struct {
	Name       string    `json:"name" example:"tenants/default/roleBindings/6f1c0a52e7d94b3a81c2d0f4"`
	Subject    string    `json:"subject" example:"user:alice"`
	Role       string    `json:"role" example:"operator" doc:"a built-in role, or the full name of a custom role"`
	Scope      string    `json:"scope" example:"tenants/default" doc:"system, a tenant or a cluster"`
	State      string    `json:"state" enum:"active,inactive" doc:"inactive if it has expired, or its subject is disabled, revoked or expired"`
	CreatedBy  string    `json:"createdBy"`
	CreateTime time.Time `json:"createTime"`
	ExpireTime time.Time `json:"expireTime,omitzero" doc:"absent if the binding does not expire"`
}

// RoleBindingBody names a binding within the scope of the URL.
type RoleBindingBody struct {
	Subject string `json:"subject" maxLength:"512" example:"user:alice" doc:"user:NAME, group:NAME, user:SOURCE/NAME, group:SOURCE/NAME, apikey:ID, certificate:NAME or trustrule:TENANT/NAME"`
	Role    string `json:"role" maxLength:"256" example:"operator" doc:"ID or full name of a role"`
	TTL     string `json:"ttl,omitempty" maxLength:"32" doc:"for a grant: lifetime of the binding, such as 8h; default: no expiry"`
}

type bindingInput struct {
	rest.Created
	Body RoleBindingBody
}

func (s *api) bindingOf(ctx context.Context, b access.Binding) RoleBinding {
	out := RoleBinding{Name: b.Name, Subject: b.Subject, Role: b.Role, Scope: b.Scope, State: "active",
		CreatedBy: b.CreatedBy, CreateTime: b.CreateTime, ExpireTime: b.ExpireTime}
	if _, blocked, _ := s.resolve(ctx, b.Subject); blocked != "" || b.Inactive || b.Expired(s.Clock.Now()) {
		out.State = "inactive"
	}
	return out
}

func (s *api) bindings() {
	s.Kind("roleBindings", func(ctx context.Context, name string) (any, error) { return s.binding(ctx, name, "") })
	for _, l := range []level{systemLevel, tenantLevel, clusterLevel} {
		list := l.operation("list%sRoleBindings", http.MethodGet, "/roleBindings", "List the role bindings in a %s scope")
		list.Description = "Includes the bindings of the tenants and clusters in the scope, which a watch leaves out. " +
			"Filter fields: subject, role."
		if l != systemLevel {
			list = rest.Filtered(list)
		}
		rest.Handle(s.API, s.Watchable(list), "roleBinding:list", s.listBindings)

		grant := l.operation("grant%sRole", http.MethodPost, "/roleBindings", "Grant a role in a %s scope")
		grant.Description = "The caller must hold every permission of the role in the scope. Granting again replaces the expiry."
		grant.DefaultStatus = http.StatusCreated
		rest.Handle(s.API, grant, "roleBinding:create", s.grant)

		revoke := l.operation("revoke%sRole", http.MethodPost, "/roleBindings:revoke", "Revoke a role in a %s scope")
		revoke.Description = "The caller must hold every permission of the role in the scope. The last administrator stays."
		revoke.DefaultStatus = http.StatusNoContent
		rest.Handle(s.API, revoke, "roleBinding:delete", s.revoke)
	}
}

// binding returns the binding with a name. The name is a hash, so the subject, if known, shortens the search.
func (s *api) binding(ctx context.Context, name, subject string) (RoleBinding, error) {
	all, err := access.BindingsIn(ctx, s.Env.Store, resource.Segment(name, "tenants"), subject)
	if err != nil {
		return RoleBinding{}, err
	}
	for _, b := range all {
		if b.Name == name {
			return s.bindingOf(ctx, b), nil
		}
	}
	return RoleBinding{}, fault.New(fault.NotFound, "no-binding", "there is no binding %s", name).Do("see `csm access list`")
}

func (s *api) listBindings(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[RoleBinding], error) {
	if err := rest.PlainList(rest.List{OrderBy: in.OrderBy}, "role bindings"); err != nil {
		return nil, err
	}
	want := map[string]string{}
	if err := rest.ApplyFilter(in.Filter, "subject, role", func(t rest.Term) (bool, error) {
		want[t.Field] = t.Value
		return t.Op == "=" && (t.Field == "subject" || t.Field == "role"), nil
	}); err != nil {
		return nil, err
	}
	scope, subject, role := scopeOf(ctx), canonical(want["subject"]), want["role"]

	all, err := s.authorizer.BindingsByName(ctx)
	var selected []*access.Binding
	for i, b := range all {
		hasRole := role == "" || role == b.Role || role == resource.Last(b.Role)
		if hasRole && (subject == "" || subject == b.Subject) && (b.Scope == scope || rest.Selects(scope, b.Scope)) {
			selected = append(selected, &all[i])
		}
	}

	return rest.Listed(ctx, s.API, in.List, selected, err, func(b *access.Binding) RoleBinding { return s.bindingOf(ctx, *b) },
		func(b *access.Binding) string { return b.Name })
}

// authorizedBinding returns the binding that a request names, if the caller holds all that it gives.
func (s *api) authorizedBinding(ctx context.Context, body RoleBindingBody,
	check func(*rbac.Rights, rbac.Role, string) error) (rbac.Binding, rbac.Role, error) {
	b := rbac.Binding{Subject: canonical(body.Subject), Scope: scopeOf(ctx)}
	if _, err := rbac.ParseSubject(b.Subject); err != nil {
		return b, rbac.Role{}, err
	}
	rights, err := s.rights(ctx)
	if err != nil {
		return b, rbac.Role{}, err
	}
	role, err := FindRole(rights.Policy, b.Scope, body.Role)
	if err != nil {
		return b, role, err
	}
	b.Role = role.Name
	return b, role, check(rights, role, b.Scope)
}

func (s *api) grant(ctx context.Context, in *bindingInput) (*rest.Body[RoleBinding], error) {
	b, role, err := s.authorizedBinding(ctx, in.Body, (*rbac.Rights).MayPassOn)
	if err != nil {
		return nil, err
	}
	if len(role.OwnerPermissions) > 0 && resource.Parent(b.Scope) != "" {
		return nil, fault.New(fault.Invalid, "bad-scope", "the role %s is for applications, which belong to a tenant",
			resource.Last(role.Name)).Do("grant it on the tenant, not on a cluster")
	}
	if err := s.checkScope(ctx, b.Scope); err != nil {
		return nil, err
	}
	if err := cmp.Or(checkForeignRules(ctx, b.Scope, b.Subject), s.checkSubjects(ctx, b.Subject)); err != nil {
		return nil, err
	}
	ttl, err := s.setExpiry(ctx, &b, in.Body.TTL)
	if err != nil {
		return nil, err
	}
	if old, err := s.binding(ctx, access.BindingName(b), b.Subject); err == nil && old.ExpireTime.IsZero() && ttl > 0 {
		rest.AddWarning(ctx, "this makes a permanent role temporary; to undo that, grant it again without --ttl")
	}
	grant := &clusterv1.GrantRole{Subject: b.Subject, Role: b.Role, Scope: b.Scope, LifetimeMs: ttl.Milliseconds()}
	if err := s.propose(ctx, b.Scope, grant); err != nil {
		return nil, err
	}
	if in.ValidateOnly {
		planned := access.Binding{Binding: b, Name: access.BindingName(b), CreatedBy: rest.Actor(ctx), CreateTime: s.Clock.Now().UTC()}
		return &rest.Body[RoleBinding]{Body: s.bindingOf(ctx, planned)}, nil
	}
	out, err := s.binding(ctx, access.BindingName(b), b.Subject)
	return &rest.Body[RoleBinding]{Body: out}, err
}

func (s *api) revoke(ctx context.Context, in *bindingInput) (*struct{}, error) {
	b, _, err := s.authorizedBinding(ctx, in.Body, (*rbac.Rights).CheckHolds)
	if err != nil {
		return nil, err
	}
	if err := s.checkMayEnd(ctx, b); err != nil {
		return nil, err
	}
	return nil, s.propose(ctx, b.Scope, &clusterv1.RevokeRole{Subject: b.Subject, Role: b.Role, Scope: b.Scope})
}

// setExpiry gives a binding the requested lifetime, and returns it. It is 0 if the request has none.
func (s *api) setExpiry(ctx context.Context, b *rbac.Binding, text string) (time.Duration, error) {
	ttl, err := rest.Span("ttl", text)
	switch {
	case err != nil || text == "":
		return 0, err
	case ttl < time.Second:
		return 0, fault.New(fault.Invalid, "bad-ttl", "a binding must last at least 1s").Do("leave the lifetime out for no expiry")
	}
	b.ExpireTime = s.Clock.Now().Add(ttl).UTC()
	return ttl, s.checkMayEnd(ctx, *b)
}

// checkMayEnd refuses the end of the last administrator's binding.
func (s *api) checkMayEnd(ctx context.Context, b rbac.Binding) error {
	if b.Role != rbac.Administrator || b.Scope != rest.SystemScope {
		return nil
	}
	return s.authorizer.CheckAdministratorStays(ctx, s.Sources, func(_, through string) bool { return through == b.Subject })
}
