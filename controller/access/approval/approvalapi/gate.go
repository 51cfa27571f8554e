package approvalapi

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// repeatFor is how long after its use an approval gives the same response again, in case the first one was lost.
const repeatFor = 10 * time.Minute

// gate holds back a request that needs a second person, and lets it pass once when it comes again with an approval.
func (s *api) gate(ctx context.Context, c *rest.Call, next func() error) error {
	if c.Danger.Action == "" || c.Tenant == "" {
		return next()
	}
	if err := resource.CheckID("tenant", c.Tenant); err != nil { // "-" has no rules, so it must not reach a resource
		return err
	}
	rules, err := s.approvals.Rules(ctx, c.Tenant)
	if err != nil {
		return err
	}
	named := c.Header(plan.ApprovalHeader) != ""
	if !named && !slices.ContainsFunc(c.Danger.Actions(), rules.MayRequire) {
		return next()
	}
	if c.DryRun {
		return s.dryRun(ctx, c, rules, next)
	}
	request := approval.Request{Method: c.Method, Path: c.Path}
	if request.Body, err = c.Body(); err != nil {
		return err
	}
	a, err := s.approvalFor(ctx, c, request)
	switch {
	case err != nil:
		return err
	case a.State == approval.Used && s.isRepeat(ctx, a, named):
		c.RunApproved(a.Name)
		return next()
	case a.State == approval.Approved && a.Begun && isRetry(ctx, c, a):
		return s.run(ctx, c, a, next)
	case named && a.State != approval.Approved:
		return refuse(c, a)
	}

	p, planErr := c.Plan(ctx)
	if planErr == nil && !named && !rules.Require(p) {
		return next()
	}
	// Approvers see only requests that the caller may make and that would succeed.
	if err := cmp.Or(c.Try(ctx), planErr); err != nil {
		return err
	}
	p.NeedsApproval = true
	switch current := isCurrent(a, p); {
	case current && a.State == approval.Approved:
		return s.run(ctx, c, a, next)
	case current && a.State == approval.Pending:
		return refuse(c, a)
	case named:
		return fault.New(fault.Stale, "approval-outdated", "the plan has changed since approval %s was requested", resource.Last(a.Name)).
			Do("send the request again to ask for a new approval")
	}
	return s.ask(ctx, c, request, p)
}

// isCurrent reports whether an approval was given for this plan. The hash of a node's plan also changes with its state
// and freezes, so there the effects decide. That does not hold for a join, whose effects leave out the key.
func isCurrent(a approval.Approval, p *plan.Plan) bool {
	return a.Plan.Hash == p.Hash || p.Action == plan.AddNode && p.Verb != "approve" && slices.Equal(a.Plan.Effects, p.Effects)
}

// isRetry reports whether a request that has begun may continue. Its plan may differ only by its own earlier commands.
func isRetry(ctx context.Context, c *rest.Call, a approval.Approval) bool {
	if ran, err := c.RanUnder(ctx, a.Name); err == nil && ran {
		return true
	}
	p, err := c.Plan(ctx)
	return err != nil || isCurrent(a, p) // without a plan, the handler refuses or repeats its answer
}

func (s *api) dryRun(ctx context.Context, c *rest.Call, rules approval.Rules, next func() error) error {
	result := next()
	if rest.Effect(result) != nil {
		return result
	}
	p, err := c.Plan(ctx)
	if err != nil {
		return err
	}
	if p.NeedsApproval = rules.Require(p); p.NeedsApproval && !c.PlanOnly() {
		c.AddHeader(plan.WarningHeader, "a second person must approve this request")
	}
	return result
}

// approvalFor returns the approval that the request names. Without a name it returns the caller's newest approval of the
// same request, or the zero Approval.
func (s *api) approvalFor(ctx context.Context, c *rest.Call, r approval.Request) (approval.Approval, error) {
	subject, name := rest.PrincipalOf(ctx).Subject, c.Header(plan.ApprovalHeader)
	if name == "" {
		return s.approvals.Latest(ctx, subject, r)
	}
	if !strings.Contains(name, "/") {
		name = approval.Name(c.Tenant, name)
	}
	if err := s.Quorum.CatchUp(ctx); err != nil { // it may have just been approved through another controller
		return approval.Approval{}, err
	}
	a, err := s.approvals.Get(ctx, name)
	switch {
	case err != nil:
		return a, err
	case a.Requester != subject:
		return a, approval.NotFound(name)
	case !bytes.Equal(a.Request.Digest(), r.Digest()):
		return a, fault.New(fault.Refused, "approval-mismatch", "approval %s is for another request", resource.Last(name)).
			Do("send exactly the approved request, or leave out %s to ask for a new approval", plan.ApprovalHeader)
	}
	return a, nil
}

// isRepeat tells the retry of a request that has run from a new request that looks the same. A key can be taken only
// once, so a second request for it is always a retry.
func (s *api) isRepeat(ctx context.Context, a approval.Approval, named bool) bool {
	if s.Clock.Since(a.UseTime) > repeatFor {
		return false
	}
	if named || a.Plan.Action == plan.ExportKey {
		return true
	}
	begun, err := s.RanAt(ctx, &clusterv1.BeginApproval{})
	return err == nil && !begun.IsZero()
}

func (s *api) ask(ctx context.Context, c *rest.Call, r approval.Request, p *plan.Plan) error {
	if rest.PrincipalOf(ctx).Method == rest.ByTrustRule { // the rule's author could approve, and would be the only person involved
		return fault.New(fault.Refused, "person-needed", "this request needs approval, which a pipeline cannot ask for").
			Do("let a person make the request")
	}
	name, err := s.approvals.Ask(ctx, c.Tenant, r, p, rest.PrincipalOf(ctx).Subject, rest.Actor(ctx))
	if err != nil {
		return err
	}
	a, err := s.approvals.Get(ctx, name)
	if err != nil {
		return err
	}
	if a.State == approval.Approved { // this controller was behind when it looked first
		return fault.New(fault.Unavailable, "behind", "%s has only just learned of the approval", s.Name).Do("send the request again")
	}
	return refuse(c, a)
}

func refuse(c *rest.Call, a approval.Approval) error {
	c.AddHeader(plan.ApprovalHeader, a.Name)
	return a.Refusal()
}

// run runs an approved request. All its attempts share one idempotency key, so concurrent ones have one effect.
func (s *api) run(ctx context.Context, c *rest.Call, a approval.Approval, next func() error) error {
	if err := s.approvals.Begin(ctx, a.Name, rest.Actor(ctx)); err != nil {
		return err
	}
	c.RunApproved(a.Name)
	rest.RequestOf(ctx).Reason = reasonOf(a)
	if err := next(); err != nil {
		return err
	}
	// The effect has happened, so a client that hangs up must not leave the approval open.
	if err := s.approvals.Finish(context.WithoutCancel(ctx), a.Name, c.Result(), rest.Actor(ctx)); err != nil {
		s.Logger.Warn("failed to mark an approval as used; it expires within an hour", "approval", a.Name, "error", err)
	}
	return nil
}

// reasonOf returns the reason for the audit entries of an approved request: the one that its approvers have read.
func reasonOf(a approval.Approval) string {
	source := fmt.Sprintf("(approval %s by %s)", resource.Last(a.Name), resource.ActorName(a.Decider))
	return strings.TrimSpace(clip.Bytes(a.Reason, state.MaxReason-len(source)-1) + " " + source)
}
