// Package podsapi serves pod rules over REST.
package podsapi

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/pods"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/stored/storedapi"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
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
		Routes:   func(a *rest.API) { routes(a, p) },
		Diagnose: p.Conditions,
		Loops:    []feature.Loop{{Name: "remove pods that have left", Prunes: true, AfterRestore: feature.Held, Leader: true, Every: time.Minute, Run: p.RemoveLeft}},
	}
}

// PodRuleBody creates or replaces a rule.
type PodRuleBody struct {
	ID string `json:"id" maxLength:"63" example:"dc1" doc:"last segment of its name"`
	pods.RuleSpec
}

type setRequest struct {
	rest.ClusterPath
	rest.Created
	Body PodRuleBody
}

func routes(a *rest.API, p pods.Pods) {
	withWarnings := func(ctx context.Context, r pods.PodRule) (pods.PodRule, error) {
		all, err := pods.Rules.Select(ctx, p.Store, `cluster = ?`, resource.Parent(r.Name))
		r.Warnings = r.Overlaps(all)
		return r, err
	}

	c := &storedapi.Collection[pods.PodRule, pods.PodRule]{API: a, Store: p.Store, Kind: pods.Rules, Parent: storedapi.Cluster,
		Singular: "podRule", Param: "rule", Example: "dc1", Tag: "clusters", View: withWarnings}
	c.Serve("List the rules by which Kubernetes pods join a cluster", "Get a pod rule")
	op := huma.Operation{OperationID: "setPodRule", Method: http.MethodPost, Path: storedapi.Cluster + "/podRules", Tags: []string{c.Tag},
		Summary: "Create or replace a pod rule"}
	rest.Handle(a, op, "podRule:set", func(ctx context.Context, in *setRequest) (*rest.One[pods.PodRule], error) {
		name := pods.Rules.Name(in.Name(), in.Body.ID)
		if err := authorizeDiscovery(ctx, p, name, in.Body.RuleSpec); err != nil {
			return nil, err
		}
		if err := p.SetRule(ctx, in.Name(), in.Body.ID, in.Body.RuleSpec, rest.Actor(ctx)); err != nil { // a dry run shows the rule too
			rule, readErr := withWarnings(ctx, pods.PodRule{Name: name, RuleSpec: in.Body.RuleSpec})
			return &rest.One[pods.PodRule]{Body: rule}, cmp.Or(rest.Effect(err), readErr)
		}
		return c.Answer(ctx, name)
	})
	a.Dangerous(rest.Approvable(plan.AddNode, "set a rule in", "the pods that match get the certificates of nodes"), op.OperationID)
	storedapi.Delete(c, storedapi.Op{Summary: "Delete a pod rule",
		Danger: &rest.Danger{Effects: []string{"its nodes stay, but a pod that is created from now on cannot join or renew"}}},
		func(ctx context.Context, name string) error {
			return storedapi.Propose(ctx, p.Log, name, &clusterv1.DeletePodRule{Name: name})
		})
}

// authorizeDiscovery asks for the permission that a trust rule needs to make controllers connect to a new address.
func authorizeDiscovery(ctx context.Context, p pods.Pods, name string, spec pods.RuleSpec) error {
	if old, err := pods.Rules.Get(ctx, p.Store, name); spec.Keys != "" || err == nil && old.KeySource() == spec.KeySource() {
		return nil
	}
	err := rest.Authorize(ctx, "trustRule:discover", rest.SystemScope)
	if fault.Is(err, fault.Refused) {
		return fault.New(fault.Refused, "not-allowed", "only an administrator of the system can make controllers connect to %s", spec.Issuer).
			Do("ask one to set the rule, or store the issuer's keys in it with --keys")
	}
	return err
}
