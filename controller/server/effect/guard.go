// Package effect decides about the commands that sign a certificate, end a CA, export a key, grant a role or reach a
// ring's data.
//
// Every route, job, schedule and protocol changes the state through one log, and Guard wraps that log. It refuses a command
// whose caller lacks the permission for its effect, or that lacks an approval which the tenant requires. A route that
// declares the action in its rest.Danger asks for that approval. One that forgets to is refused.
package effect

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// effect is one guarded consequence of a command.
type effect struct {
	// action is one of package plan, or empty if no rule can name it. template goes with plan.Issue.
	action, template string
	// A caller needs one of the permissions, separated by spaces, on the resource. If the resource is a tenant, any part of
	// it is enough, and the route decides by names and owners.
	resource, permissions string
}

type guard struct {
	inner     state.Log
	store     *state.Store
	approvals *approval.Approvals
}

// Guard returns a log that checks the effects of each command before it proposes it.
func Guard(inner state.Log, store *state.Store, approvals *approval.Approvals) state.Log {
	return guard{inner, store, approvals}
}

func (g guard) Propose(ctx context.Context, p state.Proposal) (state.Result, error) {
	if !approval.IsExempt(ctx) {
		effects, err := g.effectsOf(ctx, p.Command)
		for _, e := range effects {
			err = cmp.Or(err, checkPermission(ctx, e), g.checkApproval(ctx, e))
		}
		if err != nil {
			return state.Result{}, err
		}
	}
	return g.inner.Propose(ctx, p)
}

// checkPermission passes work without a logged-in caller, such as a loop of the leader or an ACME order.
func checkPermission(ctx context.Context, e effect) error {
	if rest.PrincipalOf(ctx).Subject == "" {
		return nil
	}
	permissions := strings.Fields(e.permissions)
	for _, permission := range permissions {
		reach, err := rest.ReachOf(ctx, permission)
		if err != nil || reach.Covers(e.resource) || e.resource == tenantOf(e.resource) && reach.Touches(e.resource) {
			return err
		}
	}
	return rest.Refusal(ctx, permissions[0], e.resource)
}

// checkApproval passes a dry run, which tells whether the request would succeed once it is approved.
func (g guard) checkApproval(ctx context.Context, e effect) error {
	if q := rest.RequestOf(ctx); state.OnlyTries(ctx) || q != nil && slices.Contains(q.Approved, e.action) {
		return nil
	}
	tenant := resource.Segment(e.resource, "tenants")
	rules, err := g.approvals.Rules(ctx, tenant)
	if err != nil || !rules.Require(&plan.Plan{Action: e.action, Template: e.template}) {
		return err
	}
	return fault.New(fault.Refused, "approval-needed", "tenant %s requires a second person for the action %s, and this request has none",
		tenant, e.action).Do("if the rule is new, send the request again; `csm approval rules -T %s` shows the rules", tenant)
}

// tenantOf returns the full name of a resource's tenant.
func tenantOf(name string) string { return resource.Tenant(resource.Segment(name, "tenants")) }
