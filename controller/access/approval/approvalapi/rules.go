package approvalapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// ApprovalRulesBody says which requests need a second person.
type ApprovalRulesBody struct {
	Actions     []string `json:"actions,omitempty" maxItems:"32" example:"[\"shred\"]" doc:"add-node, change-policy, export-key, grant-role, import-ca, reach-data, remediate, retire-root, revoke, shred, sign-ca"`
	Templates   []string `json:"templates,omitempty" maxItems:"128" example:"[\"server\"]" doc:"templates whose certificates need approval; * for all"`
	ExpireAfter string   `json:"expireAfter,omitempty" maxLength:"32" example:"24h" doc:"time to decide, and then to run the request; 5m to 30d, default 24h"`
	Approvers   int      `json:"approvers,omitempty" example:"1" doc:"people who must approve each request: 1 or 2; default: unchanged, at first 1"`
}

func (b ApprovalRulesBody) rules() (approval.Rules, error) {
	expiry, err := rest.Span("expiry", b.ExpireAfter)
	if err != nil {
		return approval.Rules{}, err
	}
	return approval.Rules{Actions: b.Actions, Templates: b.Templates, ExpireAfter: expiry, Approvers: b.Approvers}.Normal()
}

// ApprovalRules are the rules of a tenant.
type ApprovalRules struct {
	Name string `json:"name" example:"tenants/acme/approvalRules"`
	ETag string `json:"etag"`
	ApprovalRulesBody
}

func (s *api) ruleRoutes() {
	const path = "/v1/tenants/{tenant}/approvalRules"
	rest.Handle(s.API, huma.Operation{OperationID: "getApprovalRules", Method: http.MethodGet, Path: path, Tags: tags,
		Summary: "Get the rules that say which requests of a tenant need a second person"}, "approvalRules:get",
		func(ctx context.Context, in *struct {
			rest.TenantPath
			rest.Read
		}) (*rest.One[ApprovalRules], error) {
			return s.rulesOf(ctx, in.Tenant)
		})
	rest.Handle(s.API, huma.Operation{OperationID: "setApprovalRules", Method: http.MethodPost, Path: path + ":set", Tags: tags,
		Summary: "Replace the approval rules of a tenant; rules that require less need approval themselves"},
		"approvalRules:set", s.setRules)
	s.Dangerous(rest.Danger{Action: plan.RelaxApprovals, Describe: s.describeRules}, "setApprovalRules")
}

func (s *api) rulesOf(ctx context.Context, tenant string) (*rest.One[ApprovalRules], error) {
	if err := resource.CheckID("tenant", tenant); err != nil {
		return nil, err
	}
	r, err := s.approvals.Rules(ctx, tenant)
	out := ApprovalRules{approval.RulesName(tenant), rest.Etag(r.Revision),
		ApprovalRulesBody{r.Actions, r.Templates, r.ExpireAfter.String(), r.Approvers}}
	return &rest.One[ApprovalRules]{ETag: out.ETag, Body: out}, err
}

func (s *api) setRules(ctx context.Context, in *struct {
	rest.TenantPath
	rest.Created
	Body ApprovalRulesBody
}) (*rest.One[ApprovalRules], error) {
	next, err := in.Body.rules()
	if err != nil {
		return nil, err
	}
	if err := s.checkNames(ctx, in.Tenant, next); err != nil {
		return nil, err
	}
	under := rest.RequestOf(ctx).Approval
	if in.ValidateOnly { // a dry run tells whether the request would succeed once it is approved
		under = "dry run"
	}
	if err := rest.Effect(s.approvals.SetRules(ctx, in.Tenant, next, under, rest.Actor(ctx))); err != nil {
		return nil, err
	}
	return s.rulesOf(ctx, in.Tenant)
}

// checkNames refuses a mistyped tenant or template, which would leave the intended one without approvals.
func (s *api) checkNames(ctx context.Context, tenant string, next approval.Rules) error {
	if err := cmp.Or(resource.CheckID("tenant", tenant), s.Exists(ctx, tenant, nil)); err != nil {
		return err
	}
	for _, name := range next.Templates {
		if name == approval.AllTemplates {
			continue
		}
		if err := s.CheckTemplate(ctx, tenant, name); err != nil {
			return err
		}
	}
	return nil
}

func (s *api) describeRules(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	old, err := s.approvals.Rules(ctx, c.Tenant)
	if err != nil {
		return err
	}
	next, err := rest.BodyOf[ApprovalRulesBody](c).rules()
	if err != nil {
		return err
	}
	p.Version = fmt.Sprint(old.Revision, next.Actions, next.Templates, next.ExpireAfter)
	if added := listRules(next.Beyond(old)); added != "" {
		p.Add("a second person must now approve: %s", added)
		p.Add("removing a rule later also needs a second person, so make sure that the tenant has one")
	}
	if removed := listRules(old.Beyond(next)); removed != "" {
		p.Add("no second person is needed any more for: %s", removed)
	} else {
		p.Action = ""
	}
	if next.Approvers > old.Approvers {
		p.Add("two people besides the requester must now approve each request, also the one that undoes this")
	} else if next.Approvers != 0 && next.Approvers < old.Approvers {
		p.Action = plan.RelaxApprovals
		p.Add("one approver is enough from now on")
	}
	p.Add("approvals expire after %s", duration.Format(next.ExpireAfter))
	return nil
}

func listRules(actions, templates []string) string {
	out := slices.Clone(actions)
	for _, name := range templates {
		if name == approval.AllTemplates {
			out = append(out, "all certificates")
		} else {
			out = append(out, "certificates of template "+name)
		}
	}
	return strings.Join(out, ", ")
}
