package accessapi

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ApplicationBody holds the names and owners of an application.
type ApplicationBody struct {
	Description string   `json:"description,omitempty" maxLength:"256" example:"Order service"`
	Owners      []string `json:"owners,omitempty" maxItems:"32" example:"[\"user:alice\"]" doc:"subjects; each also needs the role developer"`
	DNS         []string `json:"dns,omitempty" maxItems:"64" example:"[\"orders.example.com\"]" doc:"host names; *.DOMAIN stands for every name below DOMAIN"`
	IPs         []string `json:"ips,omitempty" maxItems:"64"`
	URIs        []string `json:"uris,omitempty" maxItems:"8" doc:"a new application without any gets its SPIFFE ID"`
	Authority   string   `json:"authority,omitempty" maxLength:"256" example:"main" doc:"the only authority that the owners may use; any of the tenant if empty"`
	Templates   []string `json:"templates,omitempty" maxItems:"16" doc:"the only templates that the owners may use; any if empty"`
	SelfRenewal *bool    `json:"selfRenewal,omitempty" doc:"its bundles and certificates may renew themselves; default true, and an update without it keeps the value"`

	AllowNodeNames *bool `json:"allowNodeNames,omitempty" doc:"its certificates may have those of its names that nodes have too, so its owners can pose as those nodes; an update without it keeps the value"`
}

// NewApplicationBody registers an application.
type NewApplicationBody struct {
	ID          string `json:"id" maxLength:"63" example:"orders" doc:"last segment of its name; also allowed as a common name"`
	Provisional bool   `json:"provisional,omitempty" doc:"securing registers it, for the role of the same name; sets the description"`
	ApplicationBody
}

// Application is a set of certificate names with their owners.
type Application struct {
	Name       string    `json:"name" example:"tenants/default/applications/orders"`
	ETag       string    `json:"etag"`
	Revision   uint64    `json:"revision"`
	CreateTime time.Time `json:"createTime"`
	UpdateTime time.Time `json:"updateTime"`
	ApplicationBody
	Warnings []string `json:"warnings,omitempty" doc:"in the answer to a change: owners who cannot get certificates yet"`
}

// ApplicationPath is the path of an application.
type ApplicationPath struct {
	rest.TenantPath
	Application string `path:"application" maxLength:"63" example:"orders"`
}

func (p ApplicationPath) name() string { return access.ApplicationName(p.Tenant, p.Application) }

func applicationOf(a access.Application) Application {
	return Application{Name: a.Name, ETag: rest.Etag(a.Revision), Revision: a.Revision, CreateTime: a.CreateTime,
		UpdateTime: a.UpdateTime, ApplicationBody: ApplicationBody{Description: a.Description, Owners: a.Owners, DNS: a.DNS,
			IPs: a.IPs, URIs: a.URIs, Authority: a.Authority, Templates: a.Templates, SelfRenewal: &a.SelfRenewal,
			AllowNodeNames: &a.AllowNodeNames}}
}

func (s *api) applications() {
	s.Kind("applications", func(ctx context.Context, name string) (any, error) {
		a, err := s.application(ctx, name)
		return applicationOf(a), err
	})
	op := func(id, method, path, summary string, status int) huma.Operation {
		return huma.Operation{OperationID: id, Method: method, Path: "/v1/tenants/{tenant}/applications" + path,
			Tags: []string{"applications"}, Summary: summary, DefaultStatus: status}
	}
	rest.Handle(s.API, s.Watchable(rest.Filtered(op("listApplications", http.MethodGet, "", "List applications", 0))),
		"application:list", s.listApplications)
	rest.Handle(s.API, op("getApplication", http.MethodGet, "/{application}", "Get an application", 0), "application:get",
		func(ctx context.Context, in *struct {
			ApplicationPath
			rest.Read
		}) (*rest.One[Application], error) {
			a, err := s.application(ctx, in.name())
			return &rest.One[Application]{ETag: rest.Etag(a.Revision), Body: applicationOf(a)}, err
		})
	rest.Handle(s.API, op("createApplication", http.MethodPost, "", "Register an application", http.StatusCreated),
		"application:create", s.createApplication)
	rest.Handle(s.API, op("updateApplication", http.MethodPost, "/{application}:update",
		"Replace the names and owners of an application", 0), "application:update", s.updateApplication)
	rest.Handle(s.API, op("deleteApplication", http.MethodPost, "/{application}:delete",
		"Delete an application, and end its bundles, certificates and database roles", http.StatusNoContent), "application:delete",
		func(ctx context.Context, in *struct {
			ApplicationPath
			rest.Created
		}) (*struct{}, error) {
			return nil, s.propose(ctx, in.name(), &clusterv1.DeleteApplication{Name: in.name()})
		})
	s.Dangerous(rest.Danger{Action: plan.Revoke, Describe: s.describeDeletion,
		Effects: []string{"its ACME keys and accounts, and the API keys that are limited to it, stop working"}}, "deleteApplication")
}

func (s *api) describeDeletion(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	app, err := s.application(ctx, c.Name)
	if err != nil {
		return err
	}
	return s.DescribeDeletion(ctx, app, p)
}

func (s *api) application(ctx context.Context, name string) (access.Application, error) {
	return state.Read(ctx, s.Env.Store, func(ctx context.Context, q state.Querier) (access.Application, error) {
		return access.ReadApplication(ctx, q, name)
	})
}

func (s *api) listApplications(ctx context.Context, in *struct {
	rest.TenantPath
	rest.List
}) (*rest.PageOutput[Application], error) {
	if err := rest.PlainList(in.List, "applications"); err != nil {
		return nil, err
	}
	scope := resource.Tenant(in.Tenant)
	if in.Tenant == "-" {
		scope = rest.SystemScope
	}
	names, err := access.ApplicationNames(ctx, s.Env.Store, scope)
	return rest.ListedByName(ctx, s.API, in.List, names, err, applicationOf, func(page []string) ([]access.Application, error) {
		return access.ReadApplications(ctx, s.Env.Store, page)
	})
}

func (s *api) createApplication(ctx context.Context, in *struct {
	rest.TenantPath
	rest.Created
	Body NewApplicationBody
}) (*rest.One[Application], error) {
	if err := s.checkScope(ctx, resource.Tenant(in.Tenant)); err != nil {
		return nil, err
	}
	if err := resource.CheckID("application", in.Body.ID); err != nil {
		return nil, err
	}
	body := in.Body.ApplicationBody
	if len(body.URIs) == 0 {
		body.URIs = []string{identity.ApplicationID(s.TrustDomain, in.Tenant, in.Body.ID).String()}
	}

	if in.Body.Provisional {
		body.Description = access.RegisteredBySecuring
	}

	name := access.ApplicationName(in.Tenant, in.Body.ID)
	old, err := s.application(ctx, name)
	if err != nil && !fault.Is(err, fault.NotFound) {
		return nil, err
	}
	if body.repeatsSecuring(old) {
		return &rest.One[Application]{ETag: rest.Etag(old.Revision), Body: applicationOf(old)}, nil
	}
	return s.setApplication(ctx, name, 0, body)
}

// repeatsSecuring reports whether securing has already registered the application that b asks for.
func (b ApplicationBody) repeatsSecuring(old access.Application) bool {
	if old.Description != access.RegisteredBySecuring {
		return false
	}

	return cmp.Or(b.Description, old.Description) == old.Description &&
		*cmp.Or(b.SelfRenewal, &old.SelfRenewal) == old.SelfRenewal &&
		*cmp.Or(b.AllowNodeNames, new(false)) == old.AllowNodeNames &&
		b.Authority == old.Authority &&
		slices.Equal(b.Owners, old.Owners) &&
		slices.Equal(b.DNS, old.DNS) &&
		slices.Equal(b.IPs, old.IPs) &&
		slices.Equal(b.URIs, old.URIs) &&
		slices.Equal(b.Templates, old.Templates)
}

func (s *api) updateApplication(ctx context.Context, in *struct {
	ApplicationPath
	rest.Created
	Body ApplicationBody
}) (*rest.One[Application], error) {
	old, err := s.application(ctx, in.name())
	if err != nil {
		return nil, err
	}
	in.Body.SelfRenewal = cmp.Or(in.Body.SelfRenewal, &old.SelfRenewal)
	in.Body.AllowNodeNames = cmp.Or(in.Body.AllowNodeNames, &old.AllowNodeNames)
	return s.setApplication(ctx, old.Name, old.Revision, in.Body)
}

func (s *api) setApplication(ctx context.Context, name string, revision uint64,
	b ApplicationBody) (*rest.One[Application], error) {
	rights, err := s.rights(ctx)
	if err != nil {
		return nil, err
	}
	if err := rights.MayPassOn(rbac.Ownership, resource.Parent(name)); err != nil { // its owners could get any names
		return nil, err
	}
	b.Owners = canonicalAll(b.Owners)
	added := slices.DeleteFunc(slices.Clone(b.Owners), func(owner string) bool {
		return slices.Contains(rights.Policy.RightsOf(&rest.Principal{Subject: owner}).Applications, name)
	})
	if err := cmp.Or(checkForeignRules(ctx, name, added...), s.checkSubjects(ctx, b.Owners...)); err != nil {
		return nil, err
	}
	if b.Authority, err = s.authorityOf(ctx, resource.Segment(name, "tenants"), b.Authority); err != nil {
		return nil, err
	}

	selfRenewal := b.SelfRenewal == nil || *b.SelfRenewal // only a new application has no value
	allowNodeNames := b.AllowNodeNames != nil && *b.AllowNodeNames
	if allowNodeNames && !s.Env.Store.InForce(state.Release13) {
		return nil, state.NotUpgraded("allowing the names of nodes needs a finalized upgrade")
	}
	if err := s.propose(ctx, name, &clusterv1.SetApplication{Name: name, SelfRenewal: selfRenewal, Description: b.Description, Owners: b.Owners,
		Dns: b.DNS, Ips: b.IPs, Uris: b.URIs, Authority: b.Authority, Templates: b.Templates, Revision: revision,
		AllowNodeNames: allowNodeNames}); err != nil {
		return nil, err
	}
	if state.OnlyTries(ctx) {
		return &rest.One[Application]{Body: Application{Name: name, ApplicationBody: b}}, nil
	}
	stored, err := s.application(ctx, name)
	if err != nil {
		return nil, err
	}
	out := applicationOf(stored)
	out.Warnings, err = s.ownersWithoutRole(ctx, stored)
	return &rest.One[Application]{ETag: out.ETag, Body: out}, err
}

// authorityOf returns the full name of one of a tenant's authorities, or "" for an empty reference.
func (s *api) authorityOf(ctx context.Context, tenant, ref string) (string, error) {
	if ref == "" {
		return "", nil
	}
	name := rest.FullName(tenant, "authority", ref)
	if resource.Parent(name) != resource.Tenant(tenant) {
		return "", fault.New(fault.Refused, "wrong-tenant", "%.200s is not an authority of tenant %s", name, tenant).
			Do("use an authority of the same tenant")
	}
	return name, s.CheckAuthority(ctx, name)
}

// ownersWithoutRole warns of owners whose bindings do not let them issue. Ownership alone gives no right.
func (s *api) ownersWithoutRole(ctx context.Context, app access.Application) (warnings []string, err error) {
	for _, owner := range app.Owners {
		who, _, err := s.resolve(ctx, owner)
		if err != nil {
			return nil, err
		}
		reach, err := s.authorizer.Reach(ctx, who, "certificate:issue")
		if err != nil {
			return nil, err
		}
		if !reach.Covers(app.Name) {
			warnings = append(warnings, owner+" also needs a role in the tenant, unless a group gives one: "+
				"`csm access grant developer "+owner+" -T "+resource.Segment(app.Name, "tenants")+"`")
		}
	}
	return warnings, nil
}
