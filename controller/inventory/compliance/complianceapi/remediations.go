package complianceapi

import (
	"cmp"
	"context"
	"net/http"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/remedy"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

type remediationResponse = rest.Body[compliance.Remediation]

func (s *service) remediation(ctx context.Context, name string) (*remediationResponse, error) {
	r, err := read(ctx, s, compliance.ReadRemediation, name)
	return &remediationResponse{Body: r}, err
}

func (s *service) remediationRoutes(a *rest.API) {
	a.Kind("remediations", func(ctx context.Context, name string) (any, error) {
		return read(ctx, s, compliance.ReadRemediation, name)
	})
	op := operation("remediateFinding", http.MethodPost, "findings/{finding}:remediate", "Start the remedy that a finding proposes")
	op.DefaultStatus = http.StatusAccepted
	rest.Handle(a, op, "finding:remediate", s.remediate)
	a.Dangerous(rest.Danger{Action: plan.Remediate, Also: []string{plan.Revoke}, Describe: s.describeRemedy}, op.OperationID)

	op = operation("listRemediations", http.MethodGet, "remediations", "List the running and the latest remediations")
	rest.Handle(a, a.Watchable(rest.Filtered(op)), "remediation:list",
		func(ctx context.Context, in *tenantList) (*rest.PageOutput[compliance.Remediation], error) {
			all, err := read(ctx, s, compliance.ReadRemediations, in.Tenant)
			return rest.Listed(ctx, a, in.List, all, cmp.Or(rest.PlainList(in.List, "remediations"), err), same[compliance.Remediation],
				func(r compliance.Remediation) string { return r.Name })
		})
	op = operation("getRemediation", http.MethodGet, "remediations/{remediation}", "Get a remediation")
	rest.Handle(a, op, "remediation:get", func(ctx context.Context, in *struct {
		rest.TenantPath
		Remediation string `path:"remediation" maxLength:"63" example:"renew-1842"`
		rest.Read
	}) (*remediationResponse, error) {
		return s.remediation(ctx, resource.Tenant(in.Tenant)+"/remediations/"+in.Remediation)
	})
}

func (s *service) remediate(ctx context.Context, in *findingWrite) (*remediationResponse, error) {
	f, err := s.finding(ctx, in.name())
	if err != nil {
		return nil, err
	}
	if step := f.Body.Remedy; step != nil {
		if err := rest.Authorize(ctx, remedy.Permissions[step.Action], step.Target); err != nil {
			return nil, err
		}
	}
	name, err := s.remedies.Start(ctx, f.Body, rest.Actor(ctx))
	if err != nil {
		return nil, err
	}
	return s.remediation(ctx, name)
}

func (s *service) describeRemedy(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	f, err := s.finding(ctx, c.Name)
	step := f.Body.Remedy
	if err != nil || step == nil {
		return err
	}
	if step.Action != compliance.Revoke {
		p.Also = nil
	}
	p.Version = step.Action + " " + step.Target
	p.Add("%s (%s)", f.Body.Problem, f.Body.Label)
	switch step.Action {
	case compliance.Renew:
		p.Add("%s gets a new key and certificate when its turn comes", resource.Short(resource.Parent(step.Target)))
	case compliance.Rollout:
		p.Add("a rollout renews all nodes of %s, one at a time", resource.Last(step.Target))
	case compliance.Revoke:
		p.Add("certificate %.16s is revoked, which cannot be undone", resource.Last(step.Target))
	}
	return nil
}
