package remedy

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/tenantscope"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// startTimeout is how long a remediation may lack the reference to its action.
	startTimeout = time.Minute
	// renewalTimeout is how long a node that is not frozen may take to prove its new certificate.
	renewalTimeout = 6 * time.Hour
	// confirmTimeout bounds one pass over the subjects of a tenant.
	confirmTimeout = 10 * time.Minute
)

// Follow ends the remediations whose actions have ended.
func (r *Remedies) Follow(ctx context.Context) error {
	running, err := state.Read(ctx, r.Env.Store, compliance.ReadRunning)
	for _, m := range running {
		if !tenantscope.Covers(ctx, resource.Parent(m.Name)) {
			continue
		}
		result, detail, readErr := r.progress(ctx, m)
		if fault.Is(readErr, fault.NotFound) {
			result, detail, readErr = compliance.Failed, fault.From(readErr).Message, nil
		}
		if readErr == nil && result == compliance.Succeeded {
			result, detail = r.confirm(ctx, m.Rule, m.ProposedStep)
			readErr = ctx.Err()
		}
		if readErr == nil && result != compliance.Running {
			readErr = r.update(ctx, &clusterv1.UpdateRemediation{Name: m.Name, State: result, Reference: m.Reference, Detail: detail},
				systemActor)
		}
		err = errors.Join(err, readErr)
	}
	return err
}

// confirm lets a finished action succeed only if its target now meets the rule.
func (r *Remedies) confirm(ctx context.Context, rule string, step compliance.ProposedStep) (result, detail string) {
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	objection, err := r.Assessor.CheckRemedy(ctx, rule, step)
	if err != nil {
		objection = "the rule could not be checked: " + fault.From(err).Message
	}
	if objection != "" {
		return compliance.Failed, "the action finished, but " + objection
	}
	return compliance.Succeeded, ""
}

func (r *Remedies) progress(ctx context.Context, m compliance.Remediation) (result, detail string, err error) {
	age := r.Env.Clock.Since(m.StartTime)
	switch {
	case m.Reference == "" && age < startTimeout:
		return compliance.Running, "", nil
	case m.Reference == "":
		return compliance.Failed, "the controller stopped while it started the action; check the target", nil
	case m.Action == compliance.Rollout:
		ro, err := r.Rollouts.Get(ctx, m.Reference)
		result, detail = rolloutProgress(ro)
		return result, detail, err
	}
	generation, err := strconv.ParseUint(m.Reference, 10, 64)
	if err != nil {
		return "", "", err
	}
	node, err := r.Fleet.GetNode(ctx, resource.Parent(m.Target))
	if err != nil {
		return "", "", err
	}
	moves, _, err := r.Fleet.ListMoves(ctx, node.Name, registry.Page{})
	result, detail = renewalProgress(node, moves, resource.Last(m.Target), generation, age)
	return result, detail, err
}

func rolloutProgress(r rollout.Rollout) (result, detail string) {
	switch r.State {
	case rollout.Running, rollout.Paused:
		return compliance.Running, ""
	case rollout.Done:
		return compliance.Succeeded, ""
	}
	return compliance.Failed, "the rollout is " + r.State + ": " + r.Note
}

func renewalProgress(n registry.Node, moves []registry.Move, store string, generation uint64, age time.Duration) (result, detail string) {
	for _, m := range moves {
		if resource.Last(m.Store) == store && m.Generation >= generation &&
			slices.Contains([]string{"rolled-back", "refused", "failed"}, m.Outcome) {
			return compliance.Failed, "the renewal ended as " + m.Outcome + ": " + m.Detail
		}
	}
	for _, s := range n.Stores {
		if resource.Last(s.Name) == store && s.Installed >= generation && s.State == "proven" {
			return compliance.Succeeded, ""
		}
	}
	if age > renewalTimeout && n.Frozen == nil {
		return compliance.Failed, "the node has not proved a new certificate in time: " + n.Why
	}
	return compliance.Running, ""
}
