package approvalapi

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Approval is a request that needs a second person.
type Approval struct {
	Name       string    `json:"name" example:"tenants/acme/approvals/k3m7q2xw4d"`
	ETag       string    `json:"etag"`
	Revision   uint64    `json:"revision"`
	State      string    `json:"state" enum:"pending,approved,denied,cancelled,expired,used"`
	Action     string    `json:"action" example:"issue"`
	Requester  string    `json:"requester" example:"user:dana"`
	Reason     string    `json:"reason,omitempty" doc:"the requester's reason"`
	CreateTime time.Time `json:"createTime"`
	ExpireTime time.Time `json:"expireTime" doc:"a pending request must be decided by then, and an approved one run"`

	Plan    rest.ChangePlan `json:"plan"`
	Request HeldRequest     `json:"request" doc:"the requester sends it again, with the headers CSM-Approval and CSM-Plan"`

	FirstApprover  string    `json:"firstApprover,omitempty" example:"user:sue" doc:"the first of two approvers"`
	Decider        string    `json:"decider,omitempty" example:"user:sam"`
	DecisionReason string    `json:"decisionReason,omitempty"`
	DecideTime     time.Time `json:"decideTime,omitzero"`
	UseTime        time.Time `json:"useTime,omitzero"`
	Result         string    `json:"result,omitempty" doc:"name of the resource in the response, such as the certificate"`
}

// HeldRequest is the exact request that an approval is for.
type HeldRequest struct {
	Method string          `json:"method" example:"POST"`
	Path   string          `json:"path" example:"/v1/tenants/acme/certificates:issue"`
	Body   json.RawMessage `json:"body,omitempty"`
}

func approvalOf(a approval.Approval) Approval {
	return Approval{Name: a.Name, ETag: rest.Etag(a.Revision), Revision: a.Revision, State: string(a.State), Action: a.Plan.Action,
		Requester: a.Requester, Reason: a.Reason, CreateTime: a.CreateTime, ExpireTime: a.ExpireTime,
		Plan: rest.ChangePlan(a.Plan), Request: HeldRequest{a.Request.Method, a.Request.Path, a.Request.Body}, FirstApprover: a.FirstApprover,
		Decider: a.Decider, DecisionReason: a.DecisionReason, DecideTime: a.DecideTime, UseTime: a.UseTime, Result: a.Result}
}

// ApprovalPath is the path of an approval.
type ApprovalPath struct {
	rest.TenantPath
	Approval string `path:"approval" maxLength:"63" example:"k3m7q2xw4d"`
}

func (p ApprovalPath) name() string { return approval.Name(p.Tenant, p.Approval) }

// ApprovalDecision is the body of a decision.
type ApprovalDecision struct {
	Reason string `json:"reason,omitempty" maxLength:"1024" example:"change 4711" doc:"the requester sees it; a denial needs one"`
}

const collection = "/v1/tenants/{tenant}/approvals"

func (s *api) reads() {
	s.Kind("approvals", func(ctx context.Context, name string) (any, error) {
		a, err := s.visible(ctx, name)
		return approvalOf(a), err
	})
	s.KindInReach("approvals", func(ctx context.Context, _ rest.Reach, name string) bool {
		_, err := s.visible(ctx, name)
		return err == nil
	})
	rest.Handle(s.API, rest.Filtered(s.Watchable(huma.Operation{OperationID: "listApprovals", Method: http.MethodGet, Path: collection,
		Tags: tags, Summary: "List approvals, newest first",
		Description: "Filter by state and action. Without the permission approval:review, the list holds only the caller's requests."})),
		"approval:list", s.list)
	rest.Handle(s.API, rest.Filtered(huma.Operation{OperationID: "getApproval", Method: http.MethodGet, Path: collection + "/{approval}",
		Tags: tags, Summary: "Get an approval with its request and plan"}), "approval:get",
		func(ctx context.Context, in *struct {
			ApprovalPath
			rest.Read
		}) (*rest.One[Approval], error) {
			return s.one(ctx, "approval:get", in.name())
		})
}

// visible returns an approval that the caller has requested or may review.
func (s *api) visible(ctx context.Context, name string) (approval.Approval, error) {
	reviews, err := rest.ReachOf(ctx, "approval:review")
	if err != nil {
		return approval.Approval{}, err
	}
	a, err := s.approvals.Get(ctx, name)
	if err == nil && !reviews.Covers(name) && a.Requester != rest.PrincipalOf(ctx).Subject {
		return approval.Approval{}, approval.NotFound(name)
	}
	return a, err
}

// one answers with a visible approval. For the caller's own request, the permission in any part of the tenant is enough.
func (s *api) one(ctx context.Context, permission, name string) (*rest.One[Approval], error) {
	if _, err := rest.ReachOf(ctx, permission); err != nil {
		return nil, err
	}
	a, err := s.visible(ctx, name)
	return &rest.One[Approval]{ETag: rest.Etag(a.Revision), Body: approvalOf(a)}, err
}

func (s *api) list(ctx context.Context, in *struct {
	rest.TenantPath
	rest.List
}) (*rest.PageOutput[Approval], error) {
	f, err := parseFilter(in.List)
	if err != nil {
		return nil, err
	}
	if f.Subject = rest.PrincipalOf(ctx).Subject; in.Tenant != "-" {
		f.Tenant = in.Tenant
	}
	lists, err := rest.ReachOf(ctx, "approval:list")
	if err != nil {
		return nil, err
	}
	reviews, err := rest.ReachOf(ctx, "approval:review")
	if err != nil {
		return nil, err
	}
	f.Everyone = reviews.Everything()
	for _, scope := range reviews {
		if id := resource.Segment(scope, "tenants"); scope == resource.Tenant(id) {
			f.Reviews = append(f.Reviews, id)
		}
	}
	return rest.Paged(ctx, s.API, in.List, approvalOf, func(token string) ([]approval.Approval, string, error) {
		page, next, err := s.approvals.List(ctx, f, in.Size(), token)
		return slices.DeleteFunc(page, func(a approval.Approval) bool { return !lists.Touches(a.Name) }), next, err
	})
}

func parseFilter(l rest.List) (f approval.Filter, err error) {
	if l.OrderBy != "" {
		return f, fault.New(fault.Invalid, "bad-filter", "approvals always come newest first").Do("leave orderBy out")
	}
	err = rest.ApplyFilter(l.Filter, "state, action", func(t rest.Term) (bool, error) {
		switch t.Field + t.Op {
		case "action=":
			f.Action = t.Value
			return true, checkOneOf(t, slices.Concat([]string{plan.Issue, plan.RelaxApprovals}, approval.Actions))
		case "state=":
			f.State = approval.State(t.Value)
			return true, checkOneOf(t, approval.States)
		}
		return false, nil
	})
	return f, err
}

func checkOneOf[T ~string](t rest.Term, values []T) error {
	if slices.Contains(values, T(t.Value)) {
		return nil
	}
	return fault.New(fault.Invalid, "bad-filter", "there is no %s %.40q", t.Field, t.Value).Do("use one of %v", values)
}

func (s *api) decisions() {
	s.decision("approve", approval.Approved, "Approve the request of another person; the requester then sends it again")
	s.decision("deny", approval.Denied, "Deny the request of another person, or withdraw an approval that is not used yet")
	s.decision("cancel", approval.Cancelled, "Cancel your own request")
	s.Dangerous(rest.Danger{Describe: func(ctx context.Context, c *rest.Call, p *plan.Plan) error {
		a, err := s.visible(ctx, c.Name)
		p.Version = a.Plan.Hash
		p.Add("%s may %s %s, once", resource.ActorName(a.Requester), a.Plan.Verb, a.Plan.Name)
		if a.Reason != "" {
			p.Add("their reason: %s", a.Reason)
		}
		p.Effects = append(p.Effects, a.Plan.Effects...)
		return err
	}}, "approveApproval")
}

func (s *api) decision(verb string, to approval.State, summary string) {
	op := huma.Operation{OperationID: verb + "Approval", Method: http.MethodPost, Path: collection + "/{approval}:" + verb,
		Tags: tags, Summary: summary}
	if to == approval.Cancelled {
		op = rest.Filtered(op)
	}
	rest.Handle(s.API, op, "approval:"+verb, func(ctx context.Context, in *struct {
		ApprovalPath
		rest.Created
		Body ApprovalDecision
	}) (*rest.One[Approval], error) {
		caller := rest.PrincipalOf(ctx)
		if _, err := s.visible(ctx, in.name()); err != nil {
			return nil, err
		}
		switch {
		case to == approval.Denied && in.Body.Reason == "":
			return nil, fault.NoReason()
		case to == approval.Approved && caller.Method == rest.ByAPIKey: // a key does not show that a second person has looked
			return nil, fault.New(fault.Refused, "person-needed", "an API key cannot approve a request").Do("log in with `csm login`")
		case to == approval.Approved && caller.Method == rest.ByTrustRule:
			return nil, fault.New(fault.Refused, "person-needed", "a pipeline cannot approve a request").Do("log in with `csm login`")
		}
		if err := rest.Effect(s.approvals.Decide(ctx, in.name(), to, in.Body.Reason, caller.Subject, caller.Actor)); err != nil {
			return nil, err
		}
		return s.one(ctx, "approval:"+verb, in.name())
	})
}
