package rest

import (
	"context"
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Danger describes an operation that users confirm, or that a second person may have to approve.
type Danger struct {
	// Verb is the first part of the plan's title. The default is the verb in the path.
	Verb string
	// Grave makes clients ask for the resource's name. With API.RequirePlan, the request needs the plan's hash.
	Grave bool
	// HashInBody marks an operation that checks a plan hash of its own, so API.RequirePlan asks for no second one.
	HashInBody bool
	// Action is one of the actions in package plan, if a tenant can require approval for the operation. The body of a
	// request that waits is stored and shown to approvers, so a body with a secret must implement Redactor.
	Action string
	// Also lists further actions that a request can have. Secret is as in plan.Plan.
	Also   []string
	Secret bool
	// Unconfirmed marks an operation whose plan is only for approvers. Clients send it without a confirmation.
	Unconfirmed bool
	// Effects are the effects that every request has.
	Effects []string
	// Describe adds the effects of one request and sets the plan's Version. It may clear the plan's Grave, Action and Also
	// for a harmless request. It changes nothing in the state, and may be nil.
	Describe func(ctx context.Context, c *Call, p *plan.Plan) error
}

// Actions returns all actions that a request can have.
func (d Danger) Actions() []string { return append([]string{d.Action}, d.Also...) }

// Versioned returns a Describe that only binds the plan to the resource's version, which read returns.
func Versioned(read func(ctx context.Context, name string) (string, error)) func(context.Context, *Call, *plan.Plan) error {
	return func(ctx context.Context, c *Call, p *plan.Plan) (err error) {
		p.Version, err = read(ctx, c.Name)
		return err
	}
}

// Dangerous declares operations as dangerous. Call it after Handle. Their input must embed Created.
//
// A client gets the plan with ?planOnly=true, and confirms it by repeating the request with the hash in the header
// CSM-Plan. In csm, Session.PostConfirmed does both.
//
//	s.Dangerous(rest.Danger{Grave: true, Effects: []string{"the user can no longer log in"}}, "deleteUser")
func (s *API) Dangerous(d Danger, operationIDs ...string) {
	if s.dangers == nil {
		s.dangers = map[string]Danger{}
	}
	for _, id := range operationIDs {
		ops := s.Operations()
		i := slices.IndexFunc(ops, func(op *huma.Operation) bool { return op.OperationID == id })
		if i < 0 || !slices.ContainsFunc(ops[i].Parameters, func(p *huma.Param) bool { return p.Name == "validateOnly" }) {
			panic(fmt.Sprintf("rest: the dangerous operation %s is not registered or has no dry run", id))
		}
		s.dangers[id] = d
		s.documentDanger(ops[i], d)
	}
}

// DescribeAlso adds effects to the plans of dangerous operations of earlier features. The plans' hashes stay the same.
func (s *API) DescribeAlso(effects func(context.Context, *Call) ([]string, error), operationIDs ...string) {
	for _, id := range operationIDs {
		d := s.dangers[id]
		describe := d.Describe
		if describe == nil {
			panic(fmt.Sprintf("rest: the operation %s has no plan to add to", id))
		}

		d.Describe = func(ctx context.Context, c *Call, p *plan.Plan) error {
			if err := describe(ctx, c, p); err != nil {
				return err
			}
			more, err := effects(ctx, c)
			p.Effects = append(p.Effects, more...)
			return err
		}
		s.dangers[id] = d
	}
}

// Operations returns the operations that are registered so far, in no order.
func (s *API) Operations() (all []*huma.Operation) {
	for _, item := range s.api.OpenAPI().Paths {
		all = append(all, item.Get, item.Post, item.Put, item.Patch, item.Delete)
	}
	return slices.DeleteFunc(all, func(op *huma.Operation) bool { return op == nil })
}

func (s *API) documentDanger(op *huma.Operation, d Danger) {
	add := func(in, name, kind, doc string) {
		op.Parameters = append(op.Parameters, &huma.Param{In: in, Name: name, Description: doc, Schema: &huma.Schema{Type: kind}})
	}
	if !d.Unconfirmed {
		add("query", plan.Query, huma.TypeBoolean, "check the request and return its plan; change nothing")
		add("header", plan.Header, huma.TypeString, "hash of the confirmed plan; 412 if the plan has changed")
	}
	if d.Action != "" {
		add("header", plan.ApprovalHeader, huma.TypeString, "name of the approval to use")
	}
	if d.Unconfirmed {
		return
	}
	if op.Responses["200"] == nil {
		op.Responses["200"] = &huma.Response{Description: "the plan, with planOnly=true"}
	}
	ok := op.Responses["200"]
	if ok.Content == nil {
		ok.Content = map[string]*huma.MediaType{}
	}
	schema := s.api.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[ChangePlan](), true, "")
	ok.Content[plan.MediaType] = &huma.MediaType{Schema: schema}
}

// ChangePlan is a plan in a response. The schema name Plan belongs to rollouts.
type ChangePlan plan.Plan

// Plan returns the plan of the call. It is computed once.
func (c *Call) Plan(ctx context.Context) (*plan.Plan, error) {
	if c.plan != nil {
		return c.plan, nil
	}
	d := c.Danger
	p := &plan.Plan{Verb: d.Verb, Name: c.Name, Grave: d.Grave, Action: d.Action, Also: d.Also, Secret: d.Secret,
		Effects: append([]string{}, d.Effects...)}
	if p.Verb == "" {
		p.Verb = strings.ToLower(c.Method)
		if verb, ok := strings.CutPrefix(c.Path, "/v1/"+c.Name+":"); ok {
			p.Verb = verb
		}
	}
	if d.Describe != nil {
		if err := d.Describe(ctx, c, p); err != nil {
			return nil, err
		}
	}
	p.Hash = plan.Hash(p.Verb, p.Name, p.Version)
	c.plan = p
	return p, nil
}

// confirmed runs a call whose plan is confirmed or needs no confirmation. A request for the plan ends in a planAnswer.
func (s *API) confirmed(ctx context.Context, c *Call, run func() error) error {
	if !c.planOnly {
		if err := s.checkPlanHash(ctx, c); err != nil {
			return err
		}
		return run()
	}
	if err := Effect(run()); err != nil {
		return err
	}
	p, err := c.Plan(ctx)
	if err != nil {
		return err
	}
	return &planAnswer{*p}
}

func (s *API) checkPlanHash(ctx context.Context, c *Call) error {
	hash := c.Header(plan.Header)
	if hash == "" {
		return s.checkUnconfirmed(ctx, c)
	}
	p, err := c.Plan(ctx)
	if err == nil && p.Hash == hash {
		return nil
	}
	if c.Header(plan.ApprovalHeader) != "" && c.Danger.Action != "" && c.Tenant != "" { // the approval is bound to its own plan
		return nil
	}
	// The first attempt of a retried request has changed the resource, and so the plan.
	if q := c.request; q.Idempotency != "" {
		if at, _ := s.State.KeptAt(ctx, q.commandID(1), "", q.body[:]); !at.IsZero() {
			return nil
		}
	}
	if err != nil {
		return err
	}
	return fault.New(fault.Stale, "plan-hash", "the plan %.64s is not what would be done now (%s)", hash, p.Hash).
		Do("check the plan again with --dry-run")
}

func (s *API) checkUnconfirmed(ctx context.Context, c *Call) error {
	if !s.RequirePlan || !c.Danger.Grave || c.Danger.HashInBody || c.DryRun {
		return nil
	}
	if p, err := c.Plan(ctx); err != nil || !p.Grave {
		return err
	}
	return fault.New(fault.Refused, "plan-needed", "this controller makes this change only with the hash of its plan").
		Do("send the request with ?%s=true, then again with the plan's hash in the header %s", plan.Query, plan.Header)
}

// planAnswer is the response to a request for a plan. It is an error, because that is how huma lets a handler answer
// with another type than its own.
type planAnswer struct{ plan.Plan }

func (*planAnswer) Error() string             { return "only the plan was requested" }
func (*planAnswer) GetStatus() int            { return http.StatusOK }
func (*planAnswer) ContentType(string) string { return plan.MediaType }
