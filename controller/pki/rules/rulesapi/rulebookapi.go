// Package rulesapi serves the certificate templates and policies of tenants over REST.
package rulesapi

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/pki/rules"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Deps are the packages behind the routes.
type Deps struct {
	Rules    *rules.Rulebooks
	Issuance *issuance.Issuance
}

type api struct {
	*rest.API
	Deps
}

// Feature returns the routes and conditions for templates and policies.
func Feature(d Deps) feature.Feature {
	return feature.Feature{Diagnose: d.diagnose,
		Events:      rules.Events,
		Permissions: permissions, Routes: func(a *rest.API) {
			s := &api{a, d}
			s.registerKind(rules.Templates, "Template", "certificate template")
			s.registerKind(rules.Policies, "Policy", "policy")
		}}
}

// RuleVersion is one version of a template or policy.
type RuleVersion struct {
	Name       string    `json:"name" doc:"of the template or policy"`
	UID        string    `json:"uid"`
	ETag       string    `json:"etag"`
	Revision   uint64    `json:"revision"`
	CreateTime time.Time `json:"createTime"`
	Version    uint32    `json:"version" doc:"the newest applies; 0 for built-in templates"`
	Text       string    `json:"text" doc:"YAML, as in docs/guides/templates.md"`
	Actor      string    `json:"actor,omitempty" doc:"who set it"`
	Reason     string    `json:"reason,omitempty"`
	Warning    string    `json:"warning,omitempty" doc:"why this version, which applies, could not be set today"`
}

func (s *api) ruleOf(ctx context.Context, x rules.Rule) RuleVersion {
	return RuleVersion{Name: x.Kind.Resource(x.Tenant, x.Name), UID: x.Name, ETag: rest.Etag(x.Revision), Revision: x.Revision,
		CreateTime: x.CreateTime, Version: x.Version, Text: x.Text, Actor: x.Actor, Reason: x.Reason, Warning: s.Rules.Warning(ctx, x)}
}

// RulePath is the path of a template or policy.
type RulePath struct {
	rest.TenantPath
	Rule string `path:"rule" maxLength:"63"`
}

// VersionPath is the path of one version.
type VersionPath struct {
	RulePath
	Version uint32 `path:"version" minimum:"0" doc:"0: the newest"`
}

// SetBody is the request to set the next version.
type SetBody struct {
	Text  string `json:"text" maxLength:"32768" doc:"YAML, as in docs/guides/templates.md"`
	After uint32 `json:"after" required:"false" doc:"the newest version that the author knows; refused when there is another. 0: there is none"`
	Force bool   `json:"force,omitempty" doc:"set it although nodes could not renew, or it names what does not exist"`
}

func (s *api) registerKind(k rules.Kind, title, noun string) {
	s.Kind(k.Collection(), func(ctx context.Context, name string) (any, error) {
		x, err := s.Rules.Get(ctx, resource.Segment(name, "tenants"), k, resource.Last(name), 0)
		return s.ruleOf(ctx, x), err
	})
	tags, plural := []string{"rules"}, map[rules.Kind]string{rules.Templates: "Templates", rules.Policies: "Policies"}[k]
	base, permission := "/v1/tenants/{tenant}/"+k.Collection(), string(k)+":"
	name := func(x rules.Rule) string { return k.Resource(x.Tenant, x.Name) }
	rest.Handle(s.API, s.Watchable(huma.Operation{OperationID: "list" + plural, Method: http.MethodGet, Path: base,
		Tags: tags, Summary: "List the newest version of each " + noun}), permission+"list",
		func(ctx context.Context, in *struct {
			rest.TenantPath
			rest.List
		}) (*rest.PageOutput[RuleVersion], error) {
			if err := rest.PlainList(in.List, k.Collection()); err != nil {
				return nil, err
			}
			all, err := s.Rules.List(ctx, in.Tenant, k)
			view := func(x rules.Rule) RuleVersion { return s.ruleOf(ctx, x) }
			return rest.Listed(ctx, s.API, in.List, all, err, view, name)
		})
	get := func(ctx context.Context, p RulePath, version uint32) (*rest.One[RuleVersion], error) {
		x, err := s.Rules.Get(ctx, p.Tenant, k, p.Rule, version)
		if err != nil {
			return nil, err
		}
		out := s.ruleOf(ctx, x)
		return &rest.One[RuleVersion]{ETag: out.ETag, Body: out}, nil
	}
	rest.Handle(s.API, huma.Operation{OperationID: "get" + title, Method: http.MethodGet, Path: base + "/{rule}",
		Tags: tags, Summary: "Get the newest version of a " + noun}, permission+"get",
		func(ctx context.Context, in *struct {
			RulePath
			rest.Read
		}) (*rest.One[RuleVersion], error) {
			return get(ctx, in.RulePath, 0)
		})
	rest.Handle(s.API, huma.Operation{OperationID: "list" + title + "Versions", Method: http.MethodGet,
		Path: base + "/{rule}/versions", Tags: tags, Summary: "List the versions of a " + noun + ", the newest first"}, permission+"list",
		func(ctx context.Context, in *struct {
			RulePath
			rest.Read
		}) (*Versions, error) {
			all, err := s.Rules.Versions(ctx, in.Tenant, k, in.Rule)
			out := &Versions{}
			for _, x := range all {
				out.Body.Items = append(out.Body.Items, s.ruleOf(ctx, x))
			}
			return out, err
		})
	rest.Handle(s.API, huma.Operation{OperationID: "get" + title + "Version", Method: http.MethodGet,
		Path: base + "/{rule}/versions/{version}", Tags: tags, Summary: "Get one version of a " + noun}, permission+"get",
		func(ctx context.Context, in *struct {
			VersionPath
			rest.Read
		}) (*rest.One[RuleVersion], error) {
			return get(ctx, in.RulePath, in.Version)
		})
	rest.Handle(s.API, huma.Operation{OperationID: "set" + title, Method: http.MethodPost, Path: base + "/{rule}/versions",
		Tags: tags, DefaultStatus: http.StatusCreated,
		Summary: "Set the next version of a " + noun + ", which applies from then on"}, permission+"set",
		func(ctx context.Context, in *struct {
			RulePath
			rest.Created
			Body SetBody
		}) (*rest.One[RuleVersion], error) {
			version, err := s.Issuance.SetRules(ctx,
				issuance.Draft{Tenant: in.Tenant, Kind: k, Name: in.Rule, Text: in.Body.Text, After: in.Body.After,
					Force: in.Body.Force, Actor: rest.Actor(ctx)})
			if errors.Is(err, state.ErrTried) {
				return &rest.One[RuleVersion]{Body: RuleVersion{Name: k.Resource(in.Tenant, in.Rule), UID: in.Rule,
					Version: in.Body.After + 1, Text: in.Body.Text}}, nil
			}
			if err != nil {
				return nil, err
			}
			return get(ctx, in.RulePath, version)
		})
	s.registerPlan(k, "set"+title)
	s.registerTests(k, title, noun)
}

// Versions lists the versions of one template or policy.
type Versions struct {
	Body struct {
		Items []RuleVersion `json:"items"`
	}
}
