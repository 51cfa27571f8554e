package complianceapi

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// ComplianceProfile is a built-in profile or a tenant's own.
type ComplianceProfile struct {
	Name     string `json:"name" example:"tenants/default/complianceProfiles/pci-dss"`
	Title    string `json:"title"`
	BuiltIn  bool   `json:"builtIn"`
	Document string `json:"document" doc:"YAML"`
}

// ComplianceProfilePath is the path of a profile.
type ComplianceProfilePath struct {
	rest.TenantPath
	Profile string `path:"profile" maxLength:"63" example:"internal"`
}

func (p ComplianceProfilePath) name() string { return compliance.ProfileName(p.Tenant, p.Profile) }

// ComplianceDocument is the text of a profile.
type ComplianceDocument struct {
	Document string `json:"document" example:"{title: Ours, controls: [{id: a, title: MFA, rules: [access-mfa]}]}" doc:"YAML"`
	File     string `json:"file,omitempty" maxLength:"256" doc:"the name that errors give the document"`
}

type profileResponse = rest.Body[ComplianceProfile]

func (s *service) profiles(ctx context.Context, tenant string) (all []ComplianceProfile, err error) {
	if err := s.checkTenant(ctx, tenant); err != nil {
		return nil, err
	}
	for _, p := range catalog.BuiltIn() {
		all = append(all, ComplianceProfile{compliance.ProfileName(tenant, p.ID()), p.Title, true, p.Document()})
	}
	own, err := read(ctx, s, compliance.ReadProfiles, tenant)
	for _, p := range own {
		all = append(all, ComplianceProfile{compliance.ProfileName(tenant, p.ID), catalog.TitleOf(p.Document), false, p.Document})
	}
	return all, err
}

func (s *service) profile(ctx context.Context, path ComplianceProfilePath) (*profileResponse, error) {
	all, err := s.profiles(ctx, path.Tenant)
	if i := slices.IndexFunc(all, func(p ComplianceProfile) bool { return p.Name == path.name() }); i >= 0 {
		return &profileResponse{Body: all[i]}, err
	}
	return nil, cmp.Or(err, compliance.NoProfile(path.Profile))
}

func (s *service) profileRoutes(a *rest.API) {
	const one = "complianceProfiles/{profile}"
	op := operation("listComplianceProfiles", http.MethodGet, "complianceProfiles", "List the built-in profiles and the tenant's own")
	rest.Handle(a, op, "complianceProfile:list", func(ctx context.Context, in *tenantList) (*rest.PageOutput[ComplianceProfile], error) {
		all, err := s.profiles(ctx, in.Tenant)
		return rest.Listed(ctx, a, in.List, all, cmp.Or(rest.PlainList(in.List, "profiles"), err), same[ComplianceProfile],
			func(p ComplianceProfile) string { return p.Name })
	})
	op = operation("getComplianceProfile", http.MethodGet, one, "Get a compliance profile as YAML")
	rest.Handle(a, op, "complianceProfile:get", func(ctx context.Context, in *struct {
		ComplianceProfilePath
		rest.Read
	}) (*profileResponse, error) {
		return s.profile(ctx, in.ComplianceProfilePath)
	})
	op = operation("setComplianceProfile", http.MethodPost, one+":set", "Create or replace a profile of the tenant")
	rest.Handle(a, op, "complianceProfile:set", func(ctx context.Context, in *struct {
		ComplianceProfilePath
		rest.Created
		Body ComplianceDocument
	}) (*profileResponse, error) {
		if _, err := catalog.Parse(in.Profile, cmp.Or(in.Body.File, in.Profile), in.Body.Document); err != nil {
			return nil, err
		}
		if err := s.propose(ctx, in.Tenant, &clusterv1.SetComplianceProfile{Name: in.name(), Document: in.Body.Document}); err != nil {
			return nil, err
		}
		return s.profile(ctx, in.ComplianceProfilePath)
	})
	a.Dangerous(rest.Danger{Action: plan.ChangePolicy,
		Effects: []string{"its rules raise findings from the next assessment on, and automatic remedies act on them"}}, op.OperationID)
	op = operation("deleteComplianceProfile", http.MethodDelete, one, "Delete a profile of the tenant")
	rest.Handle(a, op, "complianceProfile:delete", func(ctx context.Context, in *struct {
		ComplianceProfilePath
		rest.Created
	}) (*struct{}, error) {
		if err := catalog.CheckOwnID(in.Profile); err != nil {
			return nil, err
		}
		return nil, s.propose(ctx, in.Tenant, &clusterv1.DeleteComplianceProfile{Name: in.name()})
	})
	a.Dangerous(rest.Danger{Action: plan.ChangePolicy,
		Effects: []string{"the next assessment removes its results and findings, with their exceptions"}}, op.OperationID)
}

func same[T any](v T) T { return v }
