package fleetapi

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// JoinRequest is a join that needs an operator's decision.
type JoinRequest struct {
	joining.JoinRequest
	ETag string `json:"etag"`
}

func joinRequestOf(r joining.JoinRequest) JoinRequest {
	return JoinRequest{JoinRequest: r, ETag: rest.Etag(r.Revision)}
}

// RequestPath is the path of a request to join.
type RequestPath struct {
	rest.TenantPath
	Request string `path:"request" maxLength:"63"`
}

func (p RequestPath) name() string { return resource.JoinRequest(p.Tenant, p.Request) }

// Word holds the reason for a decision. It is optional for an approval.
type Word struct {
	Reason string `json:"reason,omitempty" maxLength:"1024" doc:"for the audit entry, and for the agent that is denied"`
}

func (s *api) requests() {
	s.Kind("requests", func(ctx context.Context, name string) (any, error) {
		r, err := s.Joining.GetJoinRequest(ctx, name)
		return joinRequestOf(r), err
	})
	s.KindInReach("requests", s.requestInReach)
	tags := []string{"requests"}
	const base = "/v1/tenants/{tenant}/requests"
	rest.Handle(s.API, s.Watchable(rest.Filtered(huma.Operation{OperationID: "listRequests", Method: http.MethodGet,
		Path: base, Tags: tags, Summary: "List requests to join that needed approval"})), "request:list",
		func(ctx context.Context, in *struct {
			rest.TenantPath
			rest.List
		}) (*rest.PageOutput[JoinRequest], error) {
			if err := rest.PlainList(in.List, "requests"); err != nil {
				return nil, err
			}
			all, err := s.Joining.ListJoinRequests(ctx, in.Tenant)
			return rest.Listed(ctx, s.API, in.List, all, err, joinRequestOf, func(r joining.JoinRequest) string { return r.Name })
		})
	rest.Handle(s.API, rest.Filtered(huma.Operation{OperationID: "getRequest", Method: http.MethodGet,
		Path: base + "/{request}", Tags: tags, Summary: "Get a request to join, and why it needs approval"}), "request:get",
		func(ctx context.Context, in *struct {
			RequestPath
			rest.Read
		}) (*rest.One[JoinRequest], error) {
			if err := rest.Authorize(ctx, "request:get", in.name()); err != nil {
				return nil, err
			}
			return oneRequest(s.Joining.GetJoinRequest(ctx, in.name()))
		})
	for verb, approve := range map[string]bool{"approve": true, "deny": false} {
		summary := map[bool]string{true: "Approve a join; the agent gets its identity when it asks again",
			false: "Deny a join; the agent is told why"}[approve]
		rest.Handle(s.API, rest.Filtered(huma.Operation{OperationID: verb + "Request", Method: http.MethodPost,
			Path: base + "/{request}:" + verb, Tags: tags, Summary: summary}), "request:"+verb,
			func(ctx context.Context, in *struct {
				RequestPath
				rest.Created
				Body Word
			}) (*rest.One[JoinRequest], error) {
				if err := rest.Authorize(ctx, "request:"+verb, in.name()); err != nil {
					return nil, err
				}
				r, err := s.Joining.DecideJoin(ctx, in.name(), approve, in.Body.Reason, rest.Actor(ctx))
				if errors.Is(err, state.ErrTried) {
					r, err = s.Joining.GetJoinRequest(ctx, in.name())
				}
				return oneRequest(r, err)
			})
	}
	rest.Handle(s.API, huma.Operation{OperationID: "approveNode", Method: http.MethodPost,
		Path: "/v1/tenants/{tenant}/clusters/{cluster}/nodes/{node}:approve", Tags: tags,
		Summary: "Approve the pending request to join as this node"}, "node:approve",
		func(ctx context.Context, in *struct {
			NodePath
			rest.Created
			Body Word
		}) (*rest.One[JoinRequest], error) {
			r, err := s.pendingFor(ctx, in.Tenant, in.name())
			if err != nil {
				return nil, err
			}
			decided, err := s.Joining.DecideJoin(ctx, r.Name, true, in.Body.Reason, rest.Actor(ctx))
			if errors.Is(err, state.ErrTried) {
				return oneRequest(r, nil)
			}
			return oneRequest(decided, err)
		})
}

func oneRequest(r joining.JoinRequest, err error) (*rest.One[JoinRequest], error) {
	return &rest.One[JoinRequest]{ETag: rest.Etag(r.Revision), Body: joinRequestOf(r)}, err
}

// pendingFor finds a node's pending request. If several hosts ask to be the same node, an operator must choose.
func (s *api) pendingFor(ctx context.Context, tenant, node string) (joining.JoinRequest, error) {
	all, err := s.Joining.ListJoinRequests(ctx, tenant)
	if err != nil {
		return joining.JoinRequest{}, err
	}
	var found []joining.JoinRequest
	var last joining.JoinRequest
	for _, r := range all {
		if r.Node != node {
			continue
		}
		if last = r; r.State == "pending" {
			found = append(found, r)
		}
	}
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		return joining.JoinRequest{}, fault.New(fault.Conflict, "requests-differ", "%d hosts ask to be %s", len(found), node).
			Do("compare them with `csm node join-request list`, deny the wrong one, approve the right one by `csm node join-request approve`")
	case last.Name != "":
		return joining.JoinRequest{}, fault.New(fault.Conflict, "request-decided", "the request of %s is %s", node, last.State).
			Do("see `csm node join-request get %s`", resource.Last(last.Name))
	}
	return joining.JoinRequest{}, fault.New(fault.NotFound, "no-request", "there is no request to join as %s", node).
		Do("see `csm node join-request list`")
}
