package cli

import (
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Post requests a change. With --dry-run it only validates the change.
func (s *Session) Post(path string, body any) (*Answer, error) { return s.Send(post(path, body)) }

// PostConfirmed shows the controller's plan for a change, and requests the change once the user has confirmed it.
func (s *Session) PostConfirmed(path string, body any) (*Answer, error) {
	return s.SendConfirmed(post(path, body))
}

// SendConfirmed is PostConfirmed for any method. q.Path begins with /v1/.
func (s *Session) SendConfirmed(q Call) (*Answer, error) {
	if err := s.confirmCall(q); err != nil {
		return nil, err
	}
	return s.Send(q)
}

// ConfirmPost is the first half of PostConfirmed, for a command that has work to do before it calls Post.
func (s *Session) ConfirmPost(path string, body any) error { return s.confirmCall(post(path, body)) }

func post(path string, body any) Call {
	return Call{Method: http.MethodPost, Path: "/v1/" + path, Body: body}
}

func (s *Session) confirmCall(q Call) error {
	p, err := s.planOf(q)
	if computesNoPlans(err) {
		return s.confirmWithoutPlan(q)
	}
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

func (s *Session) planOf(q Call) (p plan.Plan, err error) {
	q.Header = nil
	a, err := s.do(withFlag(q, plan.Query))
	if err != nil {
		return p, err
	}
	return p, Decode(a.Body, &p)
}

// withFlag returns q with a query parameter set to true.
func withFlag(q Call, name string) Call {
	query := url.Values{name: {"true"}}
	maps.Copy(query, q.Query)
	q.Query = query
	return q
}

// Send requests a change. With --dry-run it only validates the change. With --wait it waits for a second person, if
// the change needs approval.
func (s *Session) Send(q Call) (*Answer, error) {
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
func (s *Session) sendWithHash(q Call) (*Answer, error) {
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

func (s *Session) do(q Call) (*Answer, error) {
	ctx, cancel := s.Global.Context(s.Cmd.Context())
	defer cancel()
	q.Header = q.Header.Clone() // the client adds an Idempotency-Key, which must not reach the next request
	return s.Client.Do(ctx, q)
}

// computesNoPlans recognises the answer of a controller of an earlier release to a request for a plan.
func computesNoPlans(err error) bool {
	return fault.HasReason(err, "bad-request") && strings.Contains(fault.From(err).Message, "query."+plan.Query)
}

// confirmWithoutPlan confirms a change on a controller of an earlier release. It shows the command's help in place of
// the effects, and asks as strictly as csm of that release does.
func (s *Session) confirmWithoutPlan(q Call) error {
	name, verb, _ := strings.Cut(strings.TrimPrefix(q.Path, "/v1/"), ":")
	c := Change{Verb: verb, Name: name, Effects: []string{s.Cmd.Short}}
	if s.Cmd.Long != "" {
		c.Effects = append(c.Effects, strings.Join(strings.Fields(s.Cmd.Long), " "))
	}
	c.Effects = append(c.Effects, "the controller runs an earlier release, which does not list the effects in detail")
	switch verb {
	case "freeze", "forget", "onboard", "release", "remove", "shred", "retire", "renew", "rekey", "finalizeUpgrade":
		c.Grave = true
	case "replace":
		c.Grave = strings.Contains(name, "/nodes/")
	case "revoke":
		if b, _ := q.Body.(map[string]any); b["issuer"] != nil {
			c.Name, c.Grave = fmt.Sprint(b["issuer"]), true
		}
		if b, _ := q.Body.(api.RevokeManyBody); b.Issuer != "" {
			c.Name, c.Grave = b.Issuer, true
		}
	}
	v, _, err := Read[struct{ ETag string }](s, name, nil)
	if err != nil && !fault.Is(err, fault.NotFound) && !fault.Is(err, fault.Invalid) { // not every name can be read
		return err
	}
	c.Etag = v.ETag
	return s.Confirm(c)
}
