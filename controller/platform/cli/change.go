package cli

import (
	"context"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/slow"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func (s *Session) confirmCall(q call) error {
	p, err := s.planOf(q)
	if err != nil {
		return err
	}
	c := Change{Verb: p.Verb, Name: p.Name, Effects: slices.Clone(p.Effects), Grave: p.Grave, given: p.Hash}
	if p.NeedsApproval && !s.DryRun { // the controller's answer to a dry run says so
		c.Effects = append(c.Effects, "a second person must approve this request")
	}
	if err := s.Confirm(c); err != nil {
		return err
	}
	// --yes accepts any plan, so its request must not fail because the plan has just changed.
	if !s.DryRun && (s.Plan != "" || !s.Yes || p.Grave || s.Target.Protected) {
		s.accepted = &acceptedPlan{path: q.Path, Plan: p}
	}
	return nil
}

// acceptedPlan is a plan that the user has confirmed. It applies to the next request with this path.
type acceptedPlan struct {
	path string
	plan.Plan
}

func (s *Session) planOf(q call) (p plan.Plan, err error) {
	q.Header = nil
	a, err := s.do(withFlag(q, plan.Query))
	if err != nil {
		return p, err
	}
	return p, Decode(a.Body, &p)
}

// withFlag returns q with a query parameter set to true.
func withFlag(q call, name string) call {
	query := url.Values{name: {"true"}}
	maps.Copy(query, q.Query)
	q.Query = query
	return q
}

// sendChange applies --dry-run, the accepted plan and --wait to a request.
func (s *Session) sendChange(q call) (*answer, error) {
	if s.DryRun {
		a, err := s.do(withFlag(q, "validateOnly"))
		if err == nil {
			s.showPlans()
			s.Say("checked; nothing was changed (--dry-run)")
		}
		return a, err
	}
	if q.Header = q.Header.Clone(); q.Header == nil {
		q.Header = http.Header{}
	}
	a, err := s.sendWithHash(q)
	if name := PendingApproval(err); name != "" && s.Wait {
		if err := s.AwaitApproval(name); err != nil {
			return nil, err
		}
		q.Header.Set(plan.ApprovalHeader, name)
		return s.do(q)
	}
	return a, err
}

// sendWithHash adds the hash of the accepted plan to q.Header and sends the request.
func (s *Session) sendWithHash(q call) (*answer, error) {
	var shown *acceptedPlan
	if s.accepted != nil && s.accepted.path == q.Path {
		shown, s.accepted = s.accepted, nil
		q.Header.Set(plan.Header, shown.Hash)
	}
	a, err := s.do(q)
	// One confirmation covers all requests of a command, even if the controller requires a hash for each.
	covered := s.confirmed && fault.HasReason(err, "plan-needed")
	// A busy resource changes while the user types. The answer still holds if the effects are the same.
	outdated := shown != nil && s.Plan == "" && fault.HasReason(err, "plan-hash")
	if !covered && !outdated {
		return a, err
	}
	p, planErr := s.planOf(q)
	if planErr != nil {
		return nil, planErr
	}
	if outdated && !slices.Equal(p.Effects, shown.Effects) {
		return nil, err
	}
	q.Header.Set(plan.Header, p.Hash)
	return s.do(q)
}

func (s *Session) do(q call) (*answer, error) {
	q.Header = q.Header.Clone() // the client adds an Idempotency-Key, which must not reach the next request
	path, _, _ := strings.Cut(q.Path, "?")
	if slow.Is(q.Method, "/"+strings.TrimPrefix(path, "/")) && q.Query.Get("validateOnly") == "" {
		return s.doSlow(q)
	}

	ctx, cancel := s.Global.Context(s.Cmd.Context())
	defer cancel()
	return s.Client.do(ctx, q)
}

// doSlow waits as long as the controller may work, unless the user has set --timeout.
func (s *Session) doSlow(q call) (*answer, error) {
	limit := slow.Limit + term.DefaultTimeout
	if s.Cmd.Flags().Changed("timeout") {
		limit = s.Global.Timeout
	}
	ctx, cancel := context.WithTimeout(s.Cmd.Context(), limit)
	defer cancel()

	notice := time.AfterFunc(slowNoticeAfter, func() { s.Say("the controller is still working; an HSM or another CA may take minutes") })
	defer notice.Stop()

	a, err := s.Client.do(ctx, q)
	if fault.HasReason(err, "timeout") {
		return nil, fault.From(err).Do("a controller finishes this request if it has received it; see `csm audit search` before you repeat it")
	}
	return a, err
}

const slowNoticeAfter = 20 * time.Second
