// Package accessapi serves roles, bindings, groups, applications and the caller's own rights over REST. It also gives the
// API its Authorizer.
package accessapi

import (
	"context"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Deps are the packages behind the routes.
type Deps struct {
	Env    feature.Env
	People *access.People
	// Sources returns the configured directories and identity providers.
	Sources login.Sources
	// IssueIdentity signs a request with the system CA. It returns the chain and the trusted roots.
	IssueIdentity func(ctx context.Context, id identity.ID, csr []byte, actor, requestID string) (chain, roots [][]byte, err error)
	// CheckAuthority returns an error if the named authority does not exist.
	CheckAuthority func(ctx context.Context, name string) error
	// DescribeDeletion adds to a plan what ends with an application.
	DescribeDeletion func(ctx context.Context, app access.Application, p *plan.Plan) error
}

type api struct {
	*rest.API
	Deps
	authorizer *access.Authorizer
}

var permissions = rest.Permissions{
	"role:list role:get roleBinding:list group:list": rest.SecurityOfficer | rest.Auditor,
	"role:create role:update role:delete":            rest.AdministratorOnly,
	"roleBinding:create roleBinding:delete":          rest.AdministratorOnly,
	"group:update":                                   rest.AdministratorOnly,
	"application:list application:get":               rest.Readers | rest.OwningDeveloper,
	"application:create application:update":          rest.SecurityOfficer | rest.Operator,
	"application:delete":                             rest.SecurityOfficer | rest.Operator,
}

// Feature returns this package's routes for a controller to serve.
func Feature(d Deps) feature.Feature {
	return feature.Feature{Routes: d.routes, Permissions: permissions, Events: access.EventTypes,
		Loops: []feature.Loop{
			{Name: "remove expired role bindings", Prunes: true, AfterRestore: feature.Local, Leader: true, Every: time.Minute,
				Run: func(ctx context.Context) error {
					return access.RemoveExpired(ctx, d.Env.Store, d.Env.Log, d.Env.Clock.Now())
				}},
			{Name: "record the use of client certificates", AfterRestore: feature.Local, Every: time.Minute,
				Run: func(ctx context.Context) error {
					return d.People.FlushUses(ctx, d.Env.Clock.Now())
				}},
		}}
}

func (d Deps) routes(a *rest.API) {
	s := &api{a, d, access.NewAuthorizer(d.Env.Store, d.Env.Clock, a.Catalogue())}
	a.Authorizer = s.authorizer
	s.whoami()
	s.renewal()
	s.checks()
	s.roles()
	s.bindings()
	s.grantPlans()
	s.report()
	s.groups()
	s.applications()
}

var tags = []string{"access"}

func (s *api) rights(ctx context.Context) (*rbac.Rights, error) {
	return s.authorizer.RightsOf(ctx, rest.PrincipalOf(ctx))
}

// propose runs a command about the named resource. It returns nil after a successful dry run.
func (s *api) propose(ctx context.Context, name string, command proto.Message) error {
	_, err := s.Env.Log.Propose(ctx, state.Proposal{Actor: rest.Actor(ctx), Tenant: resource.Segment(name, "tenants"),
		Command: command})
	return rest.Effect(err)
}

// level is a kind of scope. The same handlers serve each level, and read the scope from the request's path.
type level struct{ title, path string }

var (
	systemLevel  = level{"System", "/v1/system"}
	tenantLevel  = level{"Tenant", "/v1/tenants/{tenant}"}
	clusterLevel = level{"Cluster", "/v1/tenants/{tenant}/clusters/{cluster}"}
)

// operation returns an operation below a scope. id holds a %s for the level's title.
func (l level) operation(id, method, path, summary string) huma.Operation {
	op := huma.Operation{OperationID: strings.Replace(id, "%s", l.title, 1), Method: method, Path: l.path + path, Tags: tags,
		Summary: strings.Replace(summary, "%s", strings.ToLower(l.title), 1)}
	for _, p := range [][2]string{{"tenant", "default"}, {"cluster", "prod-eu"}} {
		if strings.Contains(l.path, "{"+p[0]+"}") {
			op.Parameters = append(op.Parameters, &huma.Param{In: "path", Name: p[0], Required: true, Example: p[1],
				Description: "a " + p[0] + "; - in a list reads across all", Schema: &huma.Schema{Type: huma.TypeString}})
		}
	}
	return op
}

// scopeOf returns the scope whose collection a request addresses.
func scopeOf(ctx context.Context) string {
	target := rest.Target(ctx)
	tenant, cluster := resource.Segment(target, "tenants"), resource.Segment(target, "clusters")
	switch {
	case !strings.HasPrefix(target, "tenants/"):
		return rest.SystemScope
	case cluster == "":
		return resource.Tenant(tenant)
	}
	return resource.Cluster(tenant, cluster)
}

// checkScope refuses a scope that does not exist, because rights on a mistyped name would wait for a later owner.
func (s *api) checkScope(ctx context.Context, scope string) error {
	if err := rbac.CheckScope(scope); err != nil || scope == rest.SystemScope {
		return err
	}
	var clusters []string
	if resource.Parent(scope) != "" {
		clusters = []string{scope}
	}
	return s.Exists(ctx, resource.Segment(scope, "tenants"), clusters)
}
