// Package podsapi serves pod rules over REST.
package podsapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/fleet/pods"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// Feature returns the routes of pod rules.
func Feature(env feature.Env) feature.Feature {
	p := pods.Pods{Store: env.Store, Log: env.Log, Clock: env.Clock}
	return feature.Feature{
		Permissions: rest.Permissions{
			"podRule:list podRule:get": rest.Readers,
			"podRule:set":              rest.Operator,
			"podRule:delete":           rest.SecurityOfficer | rest.Operator,
		},
		Routes: func(a *rest.API) { routes(a, p) },
	}
}

// RulePath is the path of a rule.
type RulePath struct {
	rest.ClusterPath
	Rule string `path:"rule" maxLength:"63"`
}

func (p RulePath) name() string { return pods.RuleName(p.Name(), p.Rule) }

// PodRuleBody creates or replaces a rule.
type PodRuleBody struct {
	ID string `json:"id" maxLength:"63" example:"dc1" doc:"last segment of its name"`
	pods.RuleSpec
}

type listRequest struct {
	rest.ClusterPath
	rest.List
}

type getRequest struct {
	RulePath
	rest.Read
}

type setRequest struct {
	rest.ClusterPath
	rest.Created
	Body PodRuleBody
}

type deleteRequest struct {
	RulePath
	rest.Created
}

func operation(id, method, path, summary string) huma.Operation {
	return huma.Operation{OperationID: id, Method: method, Path: "/v1/tenants/{tenant}/clusters/{cluster}/podRules" + path,
		Summary: summary, Tags: []string{"clusters"}}
}

func routes(a *rest.API, p pods.Pods) {
	one := func(ctx context.Context, name string) (*rest.One[pods.PodRule], error) {
		r, err := p.Rule(ctx, name)
		return &rest.One[pods.PodRule]{ETag: rest.Etag(r.Revision), Body: r}, err
	}
	a.Kind("podRules", func(ctx context.Context, name string) (any, error) { return p.Rule(ctx, name) })

	op := a.Watchable(operation("listPodRules", http.MethodGet, "", "List the rules by which Kubernetes pods join a cluster"))
	rest.Handle(a, op, "podRule:list", func(ctx context.Context, in *listRequest) (*rest.PageOutput[pods.PodRule], error) {
		if err := rest.PlainList(in.List, "pod rules"); err != nil {
			return nil, err
		}
		all, err := p.Rules(ctx, in.Name())
		return rest.Listed(ctx, a, in.List, all, err, func(r pods.PodRule) pods.PodRule { return r },
			func(r pods.PodRule) string { return r.Name })
	})

	op = operation("getPodRule", http.MethodGet, "/{rule}", "Get a pod rule")
	rest.Handle(a, op, "podRule:get", func(ctx context.Context, in *getRequest) (*rest.One[pods.PodRule], error) {
		return one(ctx, in.name())
	})

	op = operation("setPodRule", http.MethodPost, "", "Create or replace a pod rule")
	rest.Handle(a, op, "podRule:set", func(ctx context.Context, in *setRequest) (*rest.One[pods.PodRule], error) {
		name := pods.RuleName(in.Name(), in.Body.ID)
		if err := p.SetRule(ctx, in.Name(), in.Body.ID, in.Body.RuleSpec, rest.Actor(ctx)); err != nil {
			return &rest.One[pods.PodRule]{Body: pods.PodRule{Name: name, RuleSpec: in.Body.RuleSpec}}, rest.Effect(err)
		}
		return one(ctx, name)
	})

	op = operation("deletePodRule", http.MethodDelete, "/{rule}", "Delete a pod rule")
	op.DefaultStatus = http.StatusNoContent
	rest.Handle(a, op, "podRule:delete", func(ctx context.Context, in *deleteRequest) (*struct{}, error) {
		return nil, p.DeleteRule(ctx, in.name(), rest.Actor(ctx))
	})
	a.Dangerous(rest.Danger{Effects: []string{"its nodes stay, but a pod that is created from now on cannot join or renew"}}, "deletePodRule")
}
