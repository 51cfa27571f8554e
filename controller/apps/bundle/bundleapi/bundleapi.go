// Package bundleapi serves Secure Connect Bundles over REST, and decides who may see and change each one.
package bundleapi

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/apps/bundle/lifecycle"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/removal"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

var permissions = rest.Permissions{
	"bundle:list bundle:get":                                   rest.Readers | rest.OwningDeveloper,
	"bundle:create bundle:renew bundle:download bundle:revoke": rest.SecurityOfficer | rest.Operator | rest.OwningDeveloper,
	// Without bundle:grant, a bundle gets only the database role that is named after its application.
	"bundle:grant": rest.SecurityOfficer | rest.Operator,
}

type api struct {
	*rest.API
	bundles *lifecycle.Service
}

// Feature returns the routes, the loop, the conditions and the metrics of bundles.
func Feature(s *lifecycle.Service) feature.Feature {
	return feature.Feature{
		Permissions: permissions,
		Events:      bundle.Events,
		Routes:      func(a *rest.API) { (&api{a, s}).routes() },
		Public:      map[string]http.Handler{"GET " + linkPath: linkHandler(s)},
		Loops: []feature.Loop{{Name: "end bundles", AfterRestore: feature.Live, Leader: true, ByTenant: true, Every: time.Second,
			Rest: 100 * time.Millisecond,
			Wake: []string{bundle.EndingSignal}, Run: s.Sweep},
			{Name: "end the bundles of nodes", AfterRestore: feature.Held, Leader: true, Every: time.Minute,
				Wake: []string{removal.EndSignal}, Run: s.SweepNodes}},
		Conditions: conditions(s),
		Metrics:    []feature.Metrics{metrics(s)},
	}
}

// BundlePath is the path of a bundle.
type BundlePath struct {
	rest.TenantPath
	Bundle string `path:"bundle" maxLength:"63" example:"orders-prod-eu"`
}

func (p BundlePath) name() string { return bundle.Name(p.Tenant, p.Bundle) }

func (s *api) routes() {
	s.Kind("bundles", func(ctx context.Context, name string) (any, error) { return s.read(ctx, name) })
	s.KindInReach("bundles", func(ctx context.Context, reach rest.Reach, name string) bool {
		b, err := s.bundles.Get(ctx, name)
		return err == nil && s.reaches(ctx, reach, b)
	})
	op := func(id, method, path, summary string) huma.Operation {
		return huma.Operation{OperationID: id, Method: method, Path: "/v1/tenants/{tenant}/bundles" + path, Summary: summary,
			Tags: []string{"bundles"}}
	}
	create := op("createBundle", http.MethodPost, "", "Create a Secure Connect Bundle for an application")
	create.DefaultStatus = http.StatusCreated
	rest.Handle(s.API, rest.Filtered(create), "bundle:create", s.create)
	rest.Handle(s.API, s.Watchable(rest.Filtered(op("listBundles", http.MethodGet, "", "List bundles"))), "bundle:list", s.list)
	rest.Handle(s.API, rest.Filtered(op("renewBundle", http.MethodPost, "/{bundle}:renew", "Make a new version of a bundle")),
		"bundle:renew", s.renew)
	// The holder of a temporary bundle needs no permission for these.
	held := func(permission, id, method, verb, summary string) huma.Operation {
		return rest.Guarded(op(id, method, "/{bundle}"+verb, summary), s.guard(permission))
	}
	rest.Handle(s.API, held("bundle:get", "getBundle", http.MethodGet, "", "Get a bundle with its versions"), rest.Authenticated, s.get)
	rest.Handle(s.API, rest.Guarded(op("getBundleConnection", http.MethodGet, "/{bundle}/connection", "Get how a bundle reaches its cluster"),
		func(ctx context.Context, name string) error {
			return s.guard("bundle:get")(ctx, strings.TrimSuffix(name, "/connection"))
		}),
		rest.Authenticated, s.connection)
	rest.Handle(s.API, held("bundle:download", "downloadBundle", http.MethodPost, ":download", "Download the file of a bundle, once"),
		rest.Authenticated, s.download)
	rest.Handle(s.API, held("bundle:download", "linkBundle", http.MethodPost, ":link",
		"Make a link that downloads a bundle once, without a login"), rest.Authenticated, s.link)
	rest.Handle(s.API, held("bundle:revoke", "revokeBundle", http.MethodPost, ":revoke", "Revoke a bundle or one of its versions"),
		rest.Authenticated, s.revoke)

	s.Dangerous(rest.Danger{Verb: "create", Action: plan.Issue, Also: []string{plan.ReachData}, Describe: s.describeCreate},
		"createBundle")
	s.Dangerous(rest.Danger{Action: plan.Issue, Also: []string{plan.ReachData}, Describe: s.describeRenew}, "renewBundle")
	s.Dangerous(rest.Danger{Action: plan.ExportKey, Describe: s.describeDownload}, "downloadBundle", "linkBundle")
	s.Dangerous(rest.Danger{Action: plan.Revoke, Describe: s.describeRevoke}, "revokeBundle")
}

// covers reports whether a permission holds on the cluster or the application of a bundle.
func covers(reach rest.Reach, spec bundle.Spec) bool {
	return reach.Covers(spec.Cluster) || spec.Application != "" && reach.Covers(spec.Application)
}

// reaches reports whether the caller may use a permission on a bundle.
func (s *api) reaches(ctx context.Context, reach rest.Reach, b bundle.Bundle) bool {
	return reach.Covers(b.Cluster) || holds(ctx, b) || covers(reach, b.Spec) && s.checkApplication(ctx, b) == nil
}

// checkApplication refuses a bundle whose application was deleted, even if another one has its name now.
func (s *api) checkApplication(ctx context.Context, b bundle.Bundle) error {
	return s.bundles.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
		_, err := access.ReadApplicationAsOf(ctx, q, b.Application, b.CreateTime)
		return err
	})
}

// guard refuses callers who may not use a permission on a bundle. It leaves a missing bundle to the handler.
func (s *api) guard(permission string) func(context.Context, string) error {
	return func(ctx context.Context, name string) error {
		if _, err := s.authorized(ctx, permission, name); !fault.Is(err, fault.NotFound) {
			return err
		}
		return nil
	}
}

// holds reports whether the caller is the person whom a temporary bundle was granted to. A limited API key is not.
func holds(ctx context.Context, b bundle.Bundle) bool {
	who := rest.PrincipalOf(ctx)
	return b.Temporary() && who.Subject == b.Owner && who.Limit == nil
}

// authorized returns a bundle on which the caller holds a permission. A caller who could not see the bundle gets the same
// refusal whether it exists or not.
func (s *api) authorized(ctx context.Context, permission, name string) (bundle.Bundle, error) {
	reach, err := rest.ReachOf(ctx, permission)
	if err != nil {
		return bundle.Bundle{}, err
	}
	b, err := s.bundles.Get(ctx, name)
	if reach.Covers(name) || err == nil && s.reaches(ctx, reach, b) {
		return b, err
	}
	return bundle.Bundle{}, rest.Refusal(ctx, permission, name)
}

// latest is like authorized, but first catches up with the leader. The caller may have just changed the bundle through
// another controller.
func (s *api) latest(ctx context.Context, permission, name string) (bundle.Bundle, error) {
	if err := s.Quorum.Linearize(ctx); err != nil {
		return bundle.Bundle{}, err
	}
	return s.authorized(ctx, permission, name)
}

func (s *api) get(ctx context.Context, in *struct {
	BundlePath
	rest.Read
}) (*rest.One[Bundle], error) {
	if _, err := s.authorized(ctx, "bundle:get", in.name()); err != nil {
		return nil, err
	}
	return s.one(ctx, in.name())
}

func (s *api) connection(ctx context.Context, in *struct {
	BundlePath
	rest.Read
}) (*rest.Body[lifecycle.BundleConnection], error) {
	b, err := s.authorized(ctx, "bundle:get", in.name())
	if err != nil {
		return nil, err
	}
	c, err := s.bundles.ConnectionOf(ctx, b)
	if err != nil {
		return nil, err
	}
	return &rest.Body[lifecycle.BundleConnection]{Body: *c}, nil
}

func (s *api) list(ctx context.Context, in *struct {
	rest.TenantPath
	rest.List
	Application string `query:"application" maxLength:"63" example:"orders" doc:"only the bundles of the application with this ID"`
	Cluster     string `query:"cluster" maxLength:"63" example:"prod-eu" doc:"only the bundles of the cluster with this ID"`
}) (*rest.PageOutput[Bundle], error) {
	if err := rest.PlainList(in.List, "bundles"); err != nil {
		return nil, err
	}
	all, err := readTenant(ctx, s.bundles, in.Tenant)
	all = slices.DeleteFunc(all, func(b Bundle) bool {
		return in.Application != "" && resource.Last(b.Application) != in.Application || in.Cluster != "" && resource.Last(b.Cluster) != in.Cluster
	})
	return rest.Listed(ctx, s.API, in.List, all, err, func(b Bundle) Bundle { return b }, func(b Bundle) string { return b.Name })
}

func (s *api) read(ctx context.Context, name string) (Bundle, error) {
	return state.Read(ctx, s.bundles.Store, func(ctx context.Context, q state.Querier) (Bundle, error) {
		b, err := bundle.Get(ctx, q, name)
		if err != nil {
			return Bundle{}, err
		}
		return newViewer(q, s.Clock.Now()).view(ctx, b)
	})
}

func (s *api) one(ctx context.Context, name string, warnings ...string) (*rest.One[Bundle], error) {
	b, err := s.read(ctx, name)
	b.warn(warnings)
	return &rest.One[Bundle]{ETag: b.ETag, Body: b}, err
}

func (b *Bundle) warn(warnings []string) {
	b.Warnings = append(b.Warnings, warnings...)
	if slices.Contains(warnings, lifecycle.NoGateway) {
		b.Notes = append(b.Notes, lifecycle.NoGateway)
	}
}
