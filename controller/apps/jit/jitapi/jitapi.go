// Package jitapi serves temporary access to rings over REST.
package jitapi

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/jit"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Without accessRequest:review, callers see and revoke only their own requests.
var permissions = rest.Permissions{
	"accessRequest:list accessRequest:get":      rest.Readers | rest.Developer,
	"accessRequest:create accessRequest:revoke": rest.SecurityOfficer | rest.Operator | rest.Developer,
	"accessRequest:review":                      rest.SecurityOfficer | rest.Operator | rest.Auditor,
}

type api struct {
	*rest.API
	jit jit.Service
}

// Feature returns the routes of temporary access.
func Feature(service jit.Service) feature.Feature {
	return feature.Feature{Permissions: permissions, Events: jit.Events, Routes: func(a *rest.API) { api{a, service}.routes() }}
}

// NewAccessRequest asks for the permissions of a role for some time.
type NewAccessRequest struct {
	Role     string `json:"role" minLength:"1" maxLength:"128" example:"shop_reader"`
	Duration string `json:"duration" minLength:"1" maxLength:"32" example:"2h" doc:"5s to 24h, from the moment of the grant"`
	Reason   string `json:"reason" minLength:"1" maxLength:"250" example:"incident 4711" doc:"shown to the approver"`
}

// RequestPath is the path of an access request.
type RequestPath struct {
	rest.ClusterPath
	ID string `path:"accessRequest" maxLength:"63" example:"k3m7q2xw4d"`
}

type (
	listRequest struct {
		rest.ClusterPath
		rest.List
	}
	createRequest struct {
		rest.ClusterPath
		rest.Created
		Body NewAccessRequest
	}
	getRequest struct {
		RequestPath
		rest.Read
	}
	revokeRequest struct {
		RequestPath
		rest.Created
	}
	response = rest.Body[jit.AccessRequest]
)

func operation(id, method, path, summary string) huma.Operation {
	return huma.Operation{OperationID: id, Method: method, Path: "/v1/tenants/{tenant}/clusters/{cluster}/accessRequests" + path,
		Summary: summary, Tags: []string{"temporary access"}}
}

func (s api) routes() {
	rest.Handle(s.API, operation("listAccessRequests", http.MethodGet, "", "List temporary access to a ring"), "accessRequest:list", s.list)
	rest.Handle(s.API, operation("getAccessRequest", http.MethodGet, "/{accessRequest}", "Get temporary access with the proofs of its end"),
		"accessRequest:get", func(ctx context.Context, in *getRequest) (*response, error) {
			return s.get(ctx, jit.Name(in.Name(), in.ID))
		})

	rest.Handle(s.API, rest.Filtered(huma.Operation{OperationID: "listRequestableRoles", Method: http.MethodGet,
		Path: "/v1/tenants/{tenant}/requestableRoles", Tags: []string{"temporary access"},
		Summary: "List the names of CSM's Cassandra roles that temporary access can name"}), "accessRequest:create", s.listRoles)

	op := operation("createAccessRequest", http.MethodPost, "", "Request temporary access; send it again once it is approved")
	op.DefaultStatus = http.StatusCreated
	rest.Handle(s.API, op, "accessRequest:create", s.create)
	s.Dangerous(rest.Danger{Verb: "request temporary access to", Action: plan.GrantAccess, Also: []string{plan.Issue, plan.ReachData},
		Describe: s.describe}, "createAccessRequest")

	rest.Handle(s.API, operation("revokeAccessRequest", http.MethodPost, "/{accessRequest}:revoke", "End temporary access early"),
		"accessRequest:revoke", s.revoke)
	s.Dangerous(rest.Danger{Effects: []string{"the bundle stops working, also on open sessions"}, Describe: s.describeRevoke},
		"revokeAccessRequest")
}

// RequestableRole names a role to a person who may ask for it, but may not read its grants.
type RequestableRole struct {
	Name string `json:"name" example:"tenants/default/clusters/prod-eu/databaseRoles/shop_reader"`
	Role string `json:"role" example:"shop_reader" doc:"its name in Cassandra"`
}

func (s api) listRoles(ctx context.Context, in *struct {
	rest.TenantPath
	rest.List
}) (*rest.PageOutput[RequestableRole], error) {
	roles, err := s.jit.Database.SharedRoles(ctx, in.Tenant)
	return rest.Listed(ctx, s.API, in.List, roles, err,
		func(r database.Role) RequestableRole { return RequestableRole{Name: r.FullName, Role: r.Name} },
		func(r database.Role) string { return r.FullName })
}

func (s api) describeRevoke(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	found, err := s.get(ctx, c.Name)
	if err == nil {
		p.Add("%s loses the role %q", resource.ActorName(found.Body.Requester), found.Body.Role)
	}
	return err
}

func askOf(ctx context.Context, cluster string, b NewAccessRequest) (jit.Ask, error) {
	duration, err := rest.Span("duration", b.Duration)
	return jit.Ask{Cluster: cluster, Requester: rest.PrincipalOf(ctx).Subject, Role: b.Role, Reason: b.Reason, Duration: duration}, err
}

// describe binds the approval to what the role may do, so that a role that has grown meanwhile needs a new one.
func (s api) describe(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	ask, err := askOf(ctx, resource.Cluster(c.Tenant, resource.Segment(c.Name, "clusters")), rest.BodyOf[NewAccessRequest](c))
	if err != nil {
		return err
	}
	capabilities, err := s.jit.Check(ctx, ask)
	if err != nil {
		return err
	}
	ring, err := s.jit.Database.ReadRing(ctx, ask.Cluster)
	if err != nil {
		return err
	}
	p.Add("%s gets the role %q for %s: %s", resource.ActorName(ask.Requester), ask.Role, ask.Duration, ask.Reason)
	var permissions []string
	for _, line := range ring.Access(ask.Role) {
		p.Version += line + "\n"
		permissions = append(permissions, "the role has "+line)
	}
	body, err := c.Body()
	if err != nil {
		return err
	}
	if omitted := approval.AddFitting(p, body, permissions); omitted > 0 {
		p.Add("the role has %d more permissions than are shown here", omitted)
	}
	p.Add("open sessions lose the access at most %s after CSM has dropped their role", capabilities.EndsWithin)
	p.Effects = append(p.Effects, capabilities.Warnings...)
	return nil
}

func (s api) create(ctx context.Context, in *createRequest) (*response, error) {
	ask, err := askOf(ctx, in.Name(), in.Body)
	if err != nil {
		return nil, err
	}
	if _, err := s.jit.Check(ctx, ask); err != nil || in.ValidateOnly {
		return &response{}, err
	}
	approval := rest.RequestOf(ctx).Approval
	if approval == "" {
		return nil, fault.New(fault.Internal, "internal", "a request for access has passed the gate without an approval")
	}
	name, err := s.jit.Grant(ctx, ask, approval, rest.Actor(ctx))
	if err != nil {
		return nil, err
	}
	return s.get(ctx, name)
}

// hidden returns a test for the requests that the caller may not see.
func hidden(ctx context.Context) (func(jit.AccessRequest) bool, error) {
	reach, err := rest.ReachOf(ctx, "accessRequest:review")
	return func(r jit.AccessRequest) bool {
		return r.Requester != rest.PrincipalOf(ctx).Subject && !reach.Covers(r.Name)
	}, err
}

func (s api) get(ctx context.Context, name string) (*response, error) {
	isHidden, err := hidden(ctx)
	if err != nil {
		return nil, err
	}
	r, err := s.jit.Get(ctx, name)
	if err == nil && isHidden(r) {
		return nil, jit.NotFound(name)
	}
	return &response{Body: r}, err
}

func (s api) list(ctx context.Context, in *listRequest) (*rest.PageOutput[jit.AccessRequest], error) {
	isHidden, err := hidden(ctx)
	if err := cmp.Or(err, rest.PlainList(in.List, "access requests"), s.Lookup(ctx, in.Name())); err != nil {
		return nil, err
	}
	all, err := s.jit.List(ctx, in.Name())
	return rest.Listed(ctx, s.API, in.List, slices.DeleteFunc(all, isHidden), err, func(r jit.AccessRequest) jit.AccessRequest { return r },
		func(r jit.AccessRequest) string { return r.Name })
}

func (s api) revoke(ctx context.Context, in *revokeRequest) (*response, error) {
	found, err := s.get(ctx, jit.Name(in.Name(), in.ID))
	if err != nil || in.ValidateOnly {
		return found, err
	}
	if err := s.jit.Bundles.Revoke(ctx, found.Body.Bundle, "temporary access was revoked", rest.Actor(ctx)); err != nil {
		return nil, err
	}
	return s.get(ctx, found.Body.Name)
}
