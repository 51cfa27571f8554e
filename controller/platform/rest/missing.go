package rest

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// missingReadWithin is how long a read that found nothing waits for this controller to catch up.
const missingReadWithin = time.Second

// missing handles a not-found error. It returns err, or a different error if this controller may just be lagging.
// behind is the error from catching up before the request, if any.
//
// A request must not fail because its object was just created through another controller. So if the state has advanced
// since the request began, missing tells the caller to try again.
func (s *API) missing(ctx context.Context, change bool, behind, err error) (again bool, reason error) {
	q := RequestOf(ctx)
	switch {
	case q != nil && q.late.Load():
		return false, fault.New(fault.Unknown, "behind", "the change was made, but %s cannot show it yet", s.Name).
			Do("ask another controller with the same Idempotency-Key; nothing is done twice")
	case behind != nil:
		return false, behind
	case q == nil || q.proposals.Load() > 0:
		return false, err
	case !change: // reads also answer without a quorum
		ctx, cancel := context.WithTimeout(ctx, missingReadWithin)
		defer cancel()
		return s.Quorum.Linearize(ctx) == nil && s.State.Applied() > q.saw, err
	}
	if late := s.Quorum.Linearize(ctx); late != nil {
		return false, late
	}
	return s.State.Applied() > q.saw, err
}
