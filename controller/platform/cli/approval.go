package cli

import (
	"errors"
	"net/http"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// approvalPoll is the pause between two reads of a pending approval.
const approvalPoll = time.Second

// pendingError is the answer to a request that waits for a second person.
type pendingError struct {
	approval string
	fault    *fault.Error
}

func (e *pendingError) Error() string { return e.fault.Error() }
func (e *pendingError) Unwrap() error { return e.fault }

// markPending gives a request that waits for approval the exit code of unfinished work. Other errors pass through.
func markPending(err error, h http.Header) error {
	if !fault.HasReason(err, "approval-required") {
		return err
	}
	f := fault.From(err)
	f.Code = fault.Running
	return &pendingError{h.Get(plan.ApprovalHeader), f}
}

// PendingApproval returns the name of the approval that a request waits for, or "" if err has another cause.
func PendingApproval(err error) string {
	if pending, ok := errors.AsType[*pendingError](err); ok {
		return pending.approval
	}
	return ""
}

// AwaitApproval returns when an approval is no longer pending. Only an explicit --timeout limits the wait.
func (s *Session) AwaitApproval(name string) error {
	id, tenant := resource.Last(name), resource.Segment(name, "tenants")
	later := fault.New(fault.Running, "approval-required", "approval %s is still pending", id).
		Do("once it is approved, run `csm approval fetch %s -T %s`", id, tenant)
	ctx, cancel := s.WaitContext()
	defer cancel()
	for first := true; ; first = false {
		v, _, err := Get(s, op.GetApproval(name))
		switch {
		case err == nil && v.State != "pending":
			return nil
		case err != nil && !fault.Is(err, fault.Unavailable):
			return err
		case first:
			s.Say("waiting for a second person to run: csm approval approve %s -T %s", id, tenant)
		}
		if Pause(ctx, approvalPoll) != nil {
			return &pendingError{name, later}
		}
	}
}
