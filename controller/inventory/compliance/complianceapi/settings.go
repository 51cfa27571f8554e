package complianceapi

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/remedy"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ComplianceChoices are the settings that a tenant can change.
type ComplianceChoices struct {
	Enforced  []string `json:"enforced" maxItems:"16" example:"[\"baseline\"]" doc:"built-in profiles whose rules raise findings"`
	Automatic []string `json:"automatic" maxItems:"3" example:"[\"renew\"]" doc:"actions that run unasked: renew, rollout, revoke"`
	Budget    int      `json:"budget" minimum:"1" maximum:"100" example:"5" doc:"automatic remediations in 24 hours"`
}

// ComplianceSettings are a tenant's settings and the state of automatic remediation.
type ComplianceSettings struct {
	Name string `json:"name"`
	ComplianceChoices
	StoppedBy     string `json:"stoppedBy,omitempty" doc:"the failed remediation that has stopped the automatic ones"`
	NeedsApproval bool   `json:"needsApproval" doc:"each remediation needs a second person, so none runs automatically"`
}

type settingsResponse = rest.One[ComplianceSettings]

func (s *service) settings(ctx context.Context, tenant string) (*settingsResponse, error) {
	if err := s.checkTenant(ctx, tenant); err != nil {
		return nil, err
	}
	rules, err := s.remedies.Approvals.Rules(ctx, tenant)
	if err != nil {
		return nil, err
	}
	v, err := read(ctx, s, compliance.ReadSettings, tenant)
	return &settingsResponse{Body: ComplianceSettings{Name: compliance.SettingsName(tenant), StoppedBy: v.StoppedBy,
		ComplianceChoices: ComplianceChoices{v.Enforced, v.Automatic, v.Budget}, NeedsApproval: rules.MayRequire(plan.Remediate)}}, err
}

type settingsRequest struct {
	rest.TenantPath
	rest.Created
	Body ComplianceChoices
}

func (s *service) settingsRoutes(a *rest.API) {
	op := operation("getComplianceSettings", http.MethodGet, "complianceSettings", "Get the enforced profiles and automatic remedies")
	rest.Handle(a, op, "complianceSettings:get", func(ctx context.Context, in *tenantRead) (*settingsResponse, error) {
		return s.settings(ctx, in.Tenant)
	})
	op = operation("setComplianceSettings", http.MethodPost, "complianceSettings:set", "Set the enforced profiles and automatic remedies")
	rest.Handle(a, op, "complianceSettings:set", s.setSettings)
	a.Dangerous(rest.Danger{Describe: describeSettings}, op.OperationID)
	op = operation("resumeRemediation", http.MethodPost, "complianceSettings:resume", "Resume automatic remediation after a failure")
	rest.Handle(a, op, "remediation:resume", func(ctx context.Context, in *tenantWrite) (*settingsResponse, error) {
		if err := s.propose(ctx, in.Tenant, &clusterv1.ResumeRemediation{Tenant: in.Tenant}); err != nil {
			return nil, err
		}
		return s.settings(ctx, in.Tenant)
	})
}

func (s *service) setSettings(ctx context.Context, in *settingsRequest) (*settingsResponse, error) {
	enforced, err := chosen("built-in profile", in.Body.Enforced, catalog.BuiltInIDs)
	if err != nil {
		return nil, err
	}
	automatic, err := chosen("action", in.Body.Automatic, compliance.Actions)
	if err != nil {
		return nil, err
	}
	old, err := s.settings(ctx, in.Tenant)
	if err != nil {
		return nil, err
	}
	for _, action := range automatic { // the caller cannot automate more than they may do themselves
		if !slices.Contains(old.Body.Automatic, action) {
			if err := rest.Authorize(ctx, remedy.Permissions[action], resource.Tenant(in.Tenant)); err != nil {
				return nil, err
			}
		}
	}
	if err := s.propose(ctx, in.Tenant, &clusterv1.SetComplianceSettings{Tenant: in.Tenant, Enforced: enforced, Automatic: automatic,
		Budget: uint32(in.Body.Budget)}); err != nil {
		return nil, err
	}
	return s.settings(ctx, in.Tenant)
}

// chosen returns the values sorted, or refuses one that is not among the choices.
func chosen(what string, values, choices []string) ([]string, error) {
	for _, v := range values {
		if !slices.Contains(choices, v) {
			return nil, fault.New(fault.Invalid, "bad-choice", "there is no %s %.64q", what, v).Do("use %s", strings.Join(choices, ", "))
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(values))), nil
}

func describeSettings(_ context.Context, c *rest.Call, p *plan.Plan) error {
	b := rest.BodyOf[ComplianceChoices](c)
	p.Add("findings come from the tenant's own profiles, and from these built-in ones: %s", cmp.Or(strings.Join(b.Enforced, ", "), "none"))
	if len(b.Automatic) == 0 {
		p.Add("remedies run only when a person asks")
		return nil
	}
	p.Add("up to %d remedies in 24 hours run without a person: %s", b.Budget, strings.Join(b.Automatic, ", "))
	if slices.Contains(b.Automatic, compliance.Revoke) {
		p.Add("a revocation cannot be undone")
	}
	return nil
}
