package assess

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Survey assesses one tenant now and records nothing. It passes the result of each subject of each rule to each, in no order.
func (a *Assessor) Survey(ctx context.Context, tenant string, each compliance.EachSubject) (none compliance.Assessment, _ error) {
	now := a.Clock.Now()
	r, err := a.begin(ctx, tenant, now, each)
	if err != nil {
		return none, err
	}
	if err := a.readAll(ctx, tenant, now, func(s *Subject) { r.take(ctx, s) }); err != nil {
		return none, err
	}
	attestations, err := state.Read(ctx, a.Store, func(ctx context.Context, q state.Querier) (compliance.Attestations, error) {
		return compliance.ReadAttestations(ctx, q, tenant)
	})
	out := r.assessment(now)
	out.Name, out.Disclaimer = compliance.AssessmentName(tenant), compliance.Disclaimer
	out.AsOf(now, attestations)
	return out, err
}

func (a *Assessor) readAll(ctx context.Context, tenant string, now time.Time, take func(*Subject)) error {
	if err := a.readSources(ctx, tenant, now, take); err != nil {
		return err
	}
	return cmp.Or(a.Certificates(ctx, tenant, now, take), ctx.Err())
}

// CheckRemedy assesses the target of a finished remedy by one rule. It returns why the rule does not hold, or "".
func (a *Assessor) CheckRemedy(ctx context.Context, rule string, step compliance.ProposedStep) (objection string, _ error) {
	tenant, now := events.TenantOf(step.Target), a.Clock.Now()
	r, err := a.begin(ctx, tenant, now, nil)
	if err != nil {
		return "", err
	}
	i := slices.IndexFunc(r.trackers, func(t *tracker) bool { return t.rule.ID == rule })
	if i < 0 {
		return "the rule no longer exists", nil
	}
	t, revoked := r.trackers[i], step.Action == compliance.Revoke
	err = a.readAll(ctx, tenant, now, func(s *Subject) {
		if s.Targets[step.Action] == step.Target || revoked && resource.Last(s.Resource) == resource.Last(step.Target) {
			r.take(ctx, s)
		}
	})
	switch {
	case t.tally.NotMet > 0:
		objection = "the rule is still not met: " + t.evidence[0].Detail
	case t.tally.Unknown > 0:
		objection = "the rule's result is unknown: " + t.evidence[0].Detail
	case t.tally.Met == 0 && !t.skipped && !revoked:
		objection = "its target is no longer observed"
	}
	return objection, err
}
