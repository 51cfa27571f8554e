// Package remedy carries out the remedies of findings. It only asks for a renewal, a rollout or a revocation in the way
// that an operator would, so all of their gates apply. Package compliance decides in Apply whether a remedy may start.
package remedy

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/assess"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/partial"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const systemActor = "system"

// Permissions holds the permission that each action needs on its target.
var Permissions = map[string]string{compliance.Renew: "node:renew", compliance.Rollout: "rollout:start",
	compliance.Revoke: "certificate:revoke"}

// Remedies starts and follows remediations.
type Remedies struct {
	Env       feature.Env
	Fleet     *registry.Fleet
	Rollouts  *rollout.Rollouts
	Issuance  *issuance.Issuance
	Ledger    ledger.Ledger
	Approvals *approval.Approvals
	Assessor  *assess.Assessor
}

// Start carries out a finding's remedy for a person, and returns the name of the remediation.
func (r *Remedies) Start(ctx context.Context, f compliance.RiskFinding, actor string) (string, error) {
	c, err := r.command(ctx, f)
	if err != nil {
		return "", err
	}
	return r.start(ctx, c, f, actor)
}

// command returns the command that starts a finding's remedy.
func (r *Remedies) command(ctx context.Context, f compliance.RiskFinding) (*clusterv1.StartRemediation, error) {
	if f.Remedy == nil {
		return nil, fault.New(fault.Refused, "no-remedy", "CSM cannot remedy this finding by itself").
			Do("see the advice in `csm compliance finding get %s`", resource.Last(f.Name))
	}
	c := &clusterv1.StartRemediation{Finding: f.Name, Action: f.Remedy.Action, Target: f.Remedy.Target, Scope: f.Remedy.Target}
	switch c.Action {
	case compliance.Renew:
		c.Scope = resource.Parent(c.Target)
	case compliance.Revoke:
		cert, err := r.Ledger.Get(ledger.OptionalBodies(partial.Allow(ctx)), c.Target)
		if err != nil {
			return nil, err
		}
		if c.Scope = cert.Node; c.Scope == "" {
			c.Scope = resource.Tenant(cert.Tenant)
		}
	}
	return c, nil
}

// start records the remediation before it acts, so that the budget counts an action even if the controller dies.
func (r *Remedies) start(ctx context.Context, c *clusterv1.StartRemediation, f compliance.RiskFinding, actor string) (string, error) {
	started, err := state.Reply[*clusterv1.StartedRemediation](ctx, r.Env.Log,
		state.Proposal{Actor: actor, Tenant: events.TenantOf(c.Finding), Command: c})
	if err != nil {
		return "", err
	}
	update := &clusterv1.UpdateRemediation{Name: started.Name, State: compliance.Running}
	update.Reference, err = r.act(ctx, c, fmt.Sprintf("remediation %s of rule %s", resource.Last(started.Name), f.Rule), actor)
	if err != nil {
		update.State, update.Detail = compliance.Failed, fault.From(err).Message
	} else if c.Action == compliance.Revoke {
		update.State = compliance.Succeeded
		if len(f.Places) > 0 { // a revoked certificate is assessed for as long as it is in use
			update.State, update.Detail = r.confirm(ctx, f.Rule, *f.Remedy)
		}
	}
	if recordErr := r.update(context.WithoutCancel(ctx), update, actor); err == nil {
		err = recordErr
	}
	return started.Name, err
}

func (r *Remedies) act(ctx context.Context, c *clusterv1.StartRemediation, reason, actor string) (reference string, err error) {
	switch c.Action {
	case compliance.Renew:
		generation, err := r.Fleet.RequestRenewal(ctx, resource.Parent(c.Target), resource.Last(c.Target), reason, actor)
		return strconv.FormatUint(generation, 10), err
	case compliance.Rollout:
		spec := rollout.DefaultSpec(c.Target, rollout.Renew)
		p, err := r.Rollouts.Plan(ctx, spec)
		if err != nil {
			return "", err
		}
		hash, err := hex.DecodeString(p.Hash)
		if err != nil {
			return "", err
		}
		return r.Rollouts.Start(ctx, spec, hash, reason, actor)
	}
	_, err = r.Issuance.Revoke(ctx, c.Target, ledger.PrivilegeWithdrawn, actor)
	return "", err
}

func (r *Remedies) update(ctx context.Context, c *clusterv1.UpdateRemediation, actor string) error {
	c.Detail = clip.Runes(c.Detail, 500)
	_, err := r.Env.Log.Propose(ctx, state.Proposal{Actor: actor, Tenant: events.TenantOf(c.Name), Command: c})
	return err
}

// Automate starts the next automatic remediation of each tenant, for the highest risk that may start now.
func (r *Remedies) Automate(ctx context.Context) error {
	tenants, err := state.Read(ctx, r.Env.Store, compliance.AutomaticTenants)
	for _, tenant := range tenants {
		err = errors.Join(err, r.automate(ctx, tenant))
	}
	return err
}

func (r *Remedies) automate(ctx context.Context, tenant string) error {
	rules, err := r.Approvals.Rules(ctx, tenant)
	if err != nil || rules.MayRequire(plan.Remediate) {
		return err
	}
	now := r.Env.Clock.Now()
	findings, err := state.Read(ctx, r.Env.Store, func(ctx context.Context, q state.Querier) ([]compliance.RiskFinding, error) {
		settings, err := compliance.ReadSettings(ctx, q, tenant)
		if err != nil {
			return nil, err
		}
		all, err := compliance.ReadFindings(ctx, q, tenant, now)
		return slices.DeleteFunc(all, func(f compliance.RiskFinding) bool {
			return f.State != compliance.Open || f.Remedy == nil || !slices.Contains(settings.Automatic, f.Remedy.Action) ||
				f.Remedy.Action == compliance.Revoke && rules.MayRequire(plan.Revoke)
		}), err
	})
	for _, f := range findings {
		c, err := r.command(ctx, f)
		if err != nil {
			return err
		}
		c.Automatic = true
		err = r.Env.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
			return compliance.CheckRemediation(ctx, q, c, now)
		})
		switch {
		case fault.Is(err, fault.Refused): // this target must wait, but another may not have to
			continue
		case fault.Is(err, fault.Conflict), fault.Is(err, fault.Exhausted):
			return nil
		case err == nil:
			_, err = r.start(ctx, c, f, systemActor)
		}
		return err
	}
	return err
}
