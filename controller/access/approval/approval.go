// Package approval owns the rules that say which requests of a tenant need a second person, and the requests that wait
// for one.
//
// It refuses an approval by the person who made the request. An approval holds for one exact request of one requester,
// expires, and has one effect. The package runs no request itself: the requester sends it again.
package approval

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/watched"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// State is the state of an approval.
type State string

// The states. Only Pending and Approved can change.
const (
	Pending   State = "pending"
	Approved  State = "approved"
	Denied    State = "denied"
	Cancelled State = "cancelled"
	Expired   State = "expired"
	Used      State = "used"
)

// States lists all states.
var States = []State{Pending, Approved, Denied, Cancelled, Expired, Used}

// Request is a REST request without its headers.
type Request struct {
	Method, Path string
	// Body is JSON, or empty.
	Body []byte
}

// Digest returns the hash that binds an approval to the request.
func (r Request) Digest() []byte {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %q %s", r.Method, r.Path, r.Body))
	return sum[:]
}

// Approval is a request and the decision about it.
type Approval struct {
	Name  string
	State State
	// Requester and Decider are subjects. Reason and DecisionReason are what they wrote.
	Requester, Reason       string
	Decider, DecisionReason string
	Request                 Request
	Plan                    plan.Plan
	// FirstApprover is the subject that approved before Decider, if the tenant requires two approvers.
	FirstApprover string
	// Begun is set once the request has been sent again. It may then have had its effect.
	Begun bool
	// Result is the name of the resource in the request's response.
	Result                                      string
	CreateTime, ExpireTime, DecideTime, UseTime time.Time
	Revision                                    uint64

	person string
	seq    uint64
}

// Open reports whether the approval can still be decided or used.
func (a Approval) Open() bool { return a.State == Pending || a.State == Approved }

// Person returns the key under which two subjects count as one person. A local user and a client certificate with the
// same name do, because an administrator often has both.
func Person(subject string) string {
	if name, ok := strings.CutPrefix(subject, "certificate:"); ok {
		return "user:" + name
	}
	return subject
}

// Approvals reads and changes approvals and their rules.
type Approvals struct {
	store *state.Store
	log   state.Log
	clock clockwork.Clock

	rules watched.Value[map[string]Rules]
}

// New returns the approvals of a state.
func New(store *state.Store, log state.Log, clock clockwork.Clock) *Approvals {
	return &Approvals{store: store, log: log, clock: clock}
}

// Name returns the full name of an approval.
func Name(tenant, id string) string { return resource.Tenant(tenant) + "/approvals/" + id }

// maxStored bounds a request's body and plan together, so that they fit into one command.
const maxStored = state.MaxCommand - 8<<10

// AddFitting adds as many lines to a plan as can be stored beside the request's body, and returns how many it left out. It is
// for lines that come from a ring or a directory, whose number the requester cannot reduce.
func AddFitting(p *plan.Plan, body []byte, lines []string) (omitted int) {
	const restOfPlan, minRoom = 8 << 10, 8 << 10
	room := max(maxStored-restOfPlan-len(body), minRoom)
	for i, line := range lines {
		encoded, _ := json.Marshal(line) // a string always encodes
		if room -= len(encoded) + 1; room < 0 {
			return len(lines) - i
		}
		p.Effects = append(p.Effects, line)
	}
	return 0
}

// Ask stores a request until a second person decides, and returns the approval's name. If the requester already has a
// pending approval for the same request and plan, Ask returns that one.
func (s *Approvals) Ask(ctx context.Context, tenant string, r Request, p *plan.Plan, subject, actor string) (string, error) {
	text, err := json.Marshal(p)
	if err != nil {
		return "", err
	}
	if len(text)+len(r.Body) > maxStored {
		return "", fault.New(fault.Invalid, "too-large", "the request is too large to be stored for approval").
			Do("make the change in smaller steps")
	}
	// An ID of its own keeps the caller's idempotency key free for the approved request.
	reply, err := state.Reply[*clusterv1.ApprovalRequested](ctx, s.log, state.Proposal{ID: rand.Text(), Actor: actor, Tenant: tenant,
		Command: &clusterv1.RequestApproval{Name: Name(tenant, strings.ToLower(rand.Text()[:10])), Action: p.Action,
			Requester: subject, Person: Person(subject), Method: r.Method, Path: r.Path, Body: r.Body, Digest: r.Digest(),
			Plan: text, PlanHash: p.Hash}})
	return reply.GetName(), err
}

// Decide sets an approval to Approved, Denied or Cancelled. Only the requester can cancel, and only others can do the rest.
func (s *Approvals) Decide(ctx context.Context, name string, to State, reason, subject, actor string) error {
	_, err := s.log.Propose(ctx, state.Proposal{Actor: actor, Tenant: tenantOf(name), Reason: reason,
		Command: &clusterv1.DecideApproval{Name: name, State: string(to), Subject: subject, Person: Person(subject)}})
	return err
}

// Begin returns nil if the approved request may run now. The request may be retried until Finish, for up to an hour.
func (s *Approvals) Begin(ctx context.Context, name, actor string) error {
	_, err := s.log.Propose(ctx, state.Proposal{Actor: actor, Tenant: tenantOf(name), Command: &clusterv1.BeginApproval{Name: name}})
	return err
}

// Finish records that the request has run.
func (s *Approvals) Finish(ctx context.Context, name, result, actor string) error {
	_, err := s.log.Propose(ctx, state.Proposal{ID: rand.Text(), Actor: actor, Tenant: tenantOf(name),
		Command: &clusterv1.FinishApproval{Name: name, Result: result}})
	return err
}

// Expire records the expiry of approvals and deletes old ones. It proposes nothing if none is due.
func (s *Approvals) Expire(ctx context.Context) error {
	for {
		names, err := state.Read(ctx, s.store, func(ctx context.Context, q state.Querier) ([]string, error) {
			return due(ctx, q, s.clock.Now())
		})
		if err != nil || len(names) == 0 {
			return err
		}
		_, err = s.log.Propose(ctx, state.Proposal{Actor: "system", Command: &clusterv1.ExpireApprovals{}})
		if err != nil || len(names) < expireBatch {
			return err
		}
	}
}

func tenantOf(name string) string { return resource.Segment(name, "tenants") }

// Refusal returns the error for an approval that is used or decided although its state does not allow it.
func (a Approval) Refusal() error {
	id, again := resource.Last(a.Name), "send the request again to ask for a new approval"
	switch a.State {
	case Pending:
		who, fetch := "a second person", fmt.Sprintf(", or run `csm approval fetch %s -T %s`", id, tenantOf(a.Name))
		if a.FirstApprover != "" {
			who = "one more person besides " + a.FirstApprover
		}
		if a.Plan.Secret {
			fetch = ""
		}
		return fault.New(fault.Refused, "approval-required", "%s must approve this request; nothing was changed", who).
			Do("ask an approver to run `csm approval approve %s -T %s` before %s; then repeat this command%s",
				id, tenantOf(a.Name), a.ExpireTime.Format(time.RFC3339), fetch)
	case Approved:
		return fault.New(fault.Conflict, "approval-decided", "approval %s is already approved by %s", id, a.Decider).
			Do("the requester can now run `csm approval fetch %s`", id)
	case Denied:
		return fault.New(fault.Refused, "approval-denied", "%s denied approval %s: %s", a.Decider, id, a.DecisionReason).Do("%s", again)
	case Used:
		return fault.New(fault.Conflict, "approval-used", "approval %s was used at %s", id, a.UseTime.Format(time.RFC3339)).
			Do("`csm approval get %s` shows its result", id)
	case Expired:
		return fault.New(fault.Refused, "approval-expired", "approval %s expired at %s", id, a.ExpireTime.Format(time.RFC3339)).
			Do("%s", again)
	}
	return fault.New(fault.Refused, "approval-cancelled", "approval %s was cancelled", id).Do("%s", again)
}

// NotFound returns the error for an approval that does not exist, or that the caller may not see.
func NotFound(name string) error {
	return fault.New(fault.NotFound, "no-approval", "tenant %.63s has no approval %.80q", tenantOf(name), resource.Last(name)).
		Do("`csm approval list -T -` shows the approvals of all your tenants")
}
