package complianceapi

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/stored/storedapi"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ComplianceProfile is a built-in profile or a tenant's own.
type ComplianceProfile struct {
	Name     string `json:"name" example:"tenants/default/complianceProfiles/pci-dss"`
	Title    string `json:"title"`
	BuiltIn  bool   `json:"builtIn"`
	Document string `json:"document" doc:"YAML"`
}

// ComplianceDocument is the text of a profile.
type ComplianceDocument struct {
	Document string `json:"document" example:"{title: Ours, controls: [{id: a, title: MFA, rules: [access-mfa]}]}" doc:"YAML"`
	File     string `json:"file,omitempty" maxLength:"256" doc:"the name that errors give the document"`
}

func profileOf(_ context.Context, p compliance.Profile) (ComplianceProfile, error) {
	return ComplianceProfile{p.Name, catalog.TitleOf(p.Document), p.BuiltIn, p.Document}, nil
}

// profiles returns the built-in profiles and a tenant's own, given the tenant's full name.
func (s *service) profiles(ctx context.Context, tenant string) ([]compliance.Profile, error) {
	all, err := compliance.Profiles.List(ctx, s.env.Store, tenant)
	for _, p := range catalog.BuiltIn() {
		all = append(all, compliance.Profile{Name: compliance.Profiles.Name(tenant, p.ID()), Document: p.Document(), BuiltIn: true})
	}
	return all, cmp.Or(s.checkTenant(ctx, resource.Last(tenant)), err)
}

func (s *service) profile(ctx context.Context, name string) (compliance.Profile, error) {
	all, err := s.profiles(ctx, resource.Parent(name))
	if i := slices.IndexFunc(all, func(p compliance.Profile) bool { return p.Name == name }); i >= 0 {
		return all[i], err
	}
	return compliance.Profile{}, cmp.Or(err, compliance.Profiles.NotFound(name))
}

func describeProfile(_ context.Context, c *rest.Call, p *plan.Plan) error {
	for line := range strings.Lines(rest.BodyOf[ComplianceDocument](c).Document) {
		p.Add("| %s", strings.TrimRight(line, "\r\n"))
	}
	return nil
}

func (s *service) profileRoutes(a *rest.API) {
	c := &storedapi.Collection[compliance.Profile, ComplianceProfile]{API: a, Kind: compliance.Profiles, Parent: storedapi.Tenant,
		Singular: "complianceProfile", Param: "profile", Example: "internal", Tag: "compliance",
		View: profileOf, Get: s.profile, List: s.profiles}
	c.Serve("List the built-in profiles and the tenant's own", "Get a compliance profile as YAML")
	storedapi.Set(c, storedapi.Op{Summary: "Create or replace a profile of the tenant", Danger: &rest.Danger{Action: plan.ChangePolicy,
		Effects:  []string{"its rules raise findings from the next assessment on, and automatic remedies act on them"},
		Describe: describeProfile}},
		func(ctx context.Context, name string, b ComplianceDocument) error {
			if _, err := catalog.Parse(resource.Last(name), cmp.Or(b.File, resource.Last(name)), b.Document); err != nil {
				return err
			}
			return s.propose(ctx, resource.Segment(name, "tenants"), &clusterv1.SetComplianceProfile{Name: name, Document: b.Document})
		})
	storedapi.Delete(c, storedapi.Op{Summary: "Delete a profile of the tenant", Danger: &rest.Danger{Action: plan.ChangePolicy,
		Effects: []string{"the next assessment removes its results and findings, with their exceptions",
			"the attestations of its controls are deleted"}}},
		func(ctx context.Context, name string) error {
			if err := catalog.CheckOwnID(resource.Last(name)); err != nil {
				return err
			}
			return s.propose(ctx, resource.Segment(name, "tenants"), &clusterv1.DeleteComplianceProfile{Name: name})
		})
}

func same[T any](v T) T { return v }
