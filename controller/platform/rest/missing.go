package rest

import (
	"context"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// missing says what it means that something was not found: err, or that this controller does not know yet. behind is what it had acknowledged
// before the request and not applied.
//
// A change must not fail because another controller made its object a moment ago: when the state has moved on since the request began, it is to be tried again.
func (s *API) missing(ctx context.Context, change bool, behind, err error) (again bool, reason error) {
	q := RequestOf(ctx)
	switch {
	case q != nil && q.late.Load():
		return false, fault.New(fault.Unknown, "behind", "the change was made, but %s cannot show it yet", s.Name).
			Do("ask another controller with the same Idempotency-Key; nothing is done twice")
	case behind != nil:
		return false, behind
	case !change || q == nil || q.proposals.Load() > 0:
		return false, err
	}
	if late := s.linearize(ctx); late != nil {
		return false, late
	}
	return s.State.Applied() > q.saw, err
}
