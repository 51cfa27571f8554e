package complianceapi

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ControlReference names a control of a profile.
type ControlReference struct {
	Profile string `json:"profile" minLength:"1" maxLength:"63" example:"pci-dss"`
	Control string `json:"control" minLength:"1" maxLength:"63" example:"7.2.4"`
}

// ControlAttestation attests the manual part of a control.
type ControlAttestation struct {
	ControlReference
	Evidence string `json:"evidence" minLength:"1" maxLength:"1000" example:"ticket SEC-412" doc:"what you checked, and its records"`
	Duration string `json:"duration" minLength:"1" maxLength:"32" example:"180d" doc:"from now; at most 366d"`
}

type controlResponse = rest.Body[compliance.ControlResult]

func (s *service) attestationRoutes(a *rest.API) {
	op := operation("attestControl", http.MethodPost, "assessment:attest", "Attest the manual part of a control for a limited time")
	rest.Handle(a, op, "assessment:attest", func(ctx context.Context, in *struct {
		rest.TenantPath
		rest.Created
		Body ControlAttestation
	}) (*controlResponse, error) {
		d, err := rest.Span("duration", in.Body.Duration)
		if err != nil {
			return nil, err
		}
		evidence := strings.Join(strings.Fields(in.Body.Evidence), " ")
		if evidence == "" {
			return nil, fault.New(fault.Invalid, "no-evidence", "an attestation needs evidence").
				Do("say what you checked, and where the records are")
		}
		return s.attest(ctx, in.Body.ControlReference,
			&clusterv1.AttestControl{Tenant: in.Tenant, Evidence: evidence, UntilMs: s.env.Clock.Now().Add(d).UnixMilli()})
	})
	op = operation("withdrawAttestation", http.MethodPost, "assessment:withdraw", "Withdraw the attestation of a control")
	rest.Handle(a, op, "assessment:attest", func(ctx context.Context, in *struct {
		rest.TenantPath
		rest.Created
		Body ControlReference
	}) (*controlResponse, error) {
		return s.attest(ctx, in.Body, &clusterv1.AttestControl{Tenant: in.Tenant})
	})
}

func (s *service) attest(ctx context.Context, ref ControlReference, command *clusterv1.AttestControl) (*controlResponse, error) {
	ref.Profile = strings.ToLower(ref.Profile)
	if err := resource.CheckID("profile", ref.Profile); err != nil { // a full name could lead into another tenant
		return nil, err
	}
	c, err := s.control(ctx, command.Tenant, ref)
	if err != nil {
		return nil, err
	}
	if c.Manual == "" {
		return nil, fault.New(fault.Refused, "not-manual", "control %s has no manual part, so only its rules decide it", c.ID).
			Do("see `csm compliance status %s '%s'`", ref.Profile, c.ID)
	}
	command.Profile, command.Control, command.Statement = ref.Profile, c.ID, c.Statement()
	if err := s.propose(ctx, command.Tenant, command); err != nil {
		return nil, err
	}
	c, err = s.control(ctx, command.Tenant, ref)
	return &controlResponse{Body: c}, err
}

// control reads from the latest assessment, because that has the wording that the person has seen.
func (s *service) control(ctx context.Context, tenant string, ref ControlReference) (none compliance.ControlResult, _ error) {
	if _, err := s.profile(ctx, compliance.Profiles.Name(resource.Tenant(tenant), ref.Profile)); err != nil {
		return none, err
	}
	a, err := s.assessment(ctx, tenant)
	if err != nil {
		return none, err
	}
	p := a.Profile(ref.Profile)
	if p == nil {
		return none, fault.New(fault.NotFound, "no-assessment", "the profile has not been assessed yet").Do("run `csm compliance assess`")
	}
	i := slices.IndexFunc(p.Controls, func(c compliance.ControlResult) bool { return c.ID == ref.Control })
	if i < 0 {
		return none, fault.New(fault.NotFound, "no-control", "%s has no control %.64q", p.ID, ref.Control).
			Do("see `csm compliance status %s`", p.ID)
	}
	return p.Controls[i], nil
}
