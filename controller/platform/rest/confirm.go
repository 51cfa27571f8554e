package rest

import (
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// A controller's state may lack the end of an access. So no request has an effect until a quorum has confirmed that its
// caller was authorised on a state that is no older than the request. README.md has the reasons.

// confirmedBy is the metadata key of an operation's confirmation.
const confirmedBy = "csm-confirmed-by"

// confirmation is how a request learns that its caller still has access.
type confirmation int

const (
	// beforeHandler catches up with the leader before the handler runs. All methods but GET do that by default.
	beforeHandler confirmation = iota
	// byCommand leaves the check to the leader, when it orders the request's first command.
	byCommand
	// ifPossible is like beforeHandler, but like beforeCommand without a quorum.
	ifPossible
	// beforeCommand answers from the local state, and catches up only if the handler proposes a command.
	beforeCommand
)

// ConfirmedByCommand saves a frequent operation a round trip to the leader. Its handler must have no effect before its first
// command has succeeded, and may run twice.
func ConfirmedByCommand(op huma.Operation) huma.Operation { return mark(op, confirmedBy, byCommand) }

// WorksWithoutQuorum marks a POST that a controller answers even if it is cut off, as it answers a GET.
func WorksWithoutQuorum(op huma.Operation) huma.Operation { return mark(op, confirmedBy, ifPossible) }

// likelyCurrent is the age of the state up to which a command is likely to reach the leader. Beyond it, a handler would sign in vain.
const likelyCurrent = 2 * time.Second

func (s *API) confirmationOf(r *http.Request, op *huma.Operation) confirmation {
	if r.URL.Query().Get("consistency") == "linearizable" {
		return beforeHandler
	}
	if r.Method == http.MethodGet || state.OnlyTries(r.Context()) {
		return beforeCommand
	}

	declared, _ := op.Metadata[confirmedBy].(confirmation)
	if declared != byCommand {
		return declared
	}
	if s.Quorum.Age() > likelyCurrent {
		return beforeHandler
	}
	return byCommand
}

// unconfirmed is the authorisation of a request that no quorum has confirmed yet.
type unconfirmed struct {
	request    *http.Request
	operation  *huma.Operation
	permission string
	how        confirmation
}

// confirmAccess confirms the authorisation of an admitted request, or leaves that to its commands.
func (s *API) confirmAccess(r *http.Request, op *huma.Operation, permission string) error {
	u := &unconfirmed{request: r, operation: op, permission: permission, how: s.confirmationOf(r, op)}
	RequestOf(r.Context()).unconfirmed.Store(u)

	switch u.how {
	case beforeHandler:
		return s.confirm(r.Context(), u)
	case ifPossible:
		ctx, cancel := context.WithTimeout(r.Context(), catchUpBeforeRefusal)
		defer cancel()
		if s.catchUp(ctx) == nil {
			return s.authorizeAgain(u)
		}
	}
	return nil
}

// confirmPublic catches up before a public change, whose handler checks a credential of its own.
func (s *API) confirmPublic(r *http.Request) error {
	if r.Method == http.MethodGet {
		return nil
	}
	return s.catchUp(r.Context())
}

// catchUp gives up the request's admission slot while it waits for the leader.
func (s *API) catchUp(ctx context.Context) error {
	RequestOf(ctx).Leave()
	return s.Quorum.Linearize(ctx)
}

func (s *API) confirm(ctx context.Context, u *unconfirmed) error {
	if err := s.catchUp(ctx); err != nil {
		return err
	}
	return s.authorizeAgain(u)
}

// authorizeAgain authenticates and authorises a request on a state that has caught up.
func (s *API) authorizeAgain(u *unconfirmed) error {
	q := RequestOf(u.request.Context())
	_, expired := u.operation.Metadata[expiredToo]
	who, err := s.firstPrincipal(u.request, expired)
	if err != nil {
		return s.unlessClockIsWrong(err)
	}
	q.Caller = who

	if err := s.authorizeURL(u.request, u.operation, u.permission); err != nil {
		return err
	}
	q.unconfirmed.Store(nil)
	return nil
}

// confirming runs a handler once more, with a confirmed caller, if the leader has not confirmed the first run.
func (s *API) confirming(run handlerFunc) handlerFunc {
	return func(ctx context.Context, in any) (any, error) {
		q := RequestOf(ctx)
		key, body := q.Idempotency, q.body
		out, err := run(ctx, in)

		u := q.unconfirmed.Load()
		if u == nil || u.how != byCommand {
			return out, err
		}
		if err != nil && !fault.HasReason(err, state.AccessOutdated) {
			return nil, err
		}

		q.Idempotency, q.body, q.Approval, q.Approved = key, body, "", nil
		q.proposals.Store(0)
		q.failureRecorded.Store(false)
		if err := s.confirm(ctx, u); err != nil {
			return nil, err
		}
		return run(ctx, in)
	}
}

// proposeAuthorized sends a command of a confirmed request, or one that lets the leader check the authorisation.
func (q *Request) proposeAuthorized(ctx context.Context, log state.Log, p state.Proposal) (state.Result, error) {
	u := q.unconfirmed.Load()
	if u == nil || state.OnlyTries(ctx) {
		return q.propose(ctx, log, p)
	}
	if u.how != byCommand {
		if err := q.api.confirm(ctx, u); err != nil {
			return state.Result{}, err
		}
		return q.propose(ctx, log, p)
	}

	p.AuthorizedAt = q.saw
	res, err := q.propose(ctx, log, p)
	if err == nil && !res.Repeated { // Apply answers a repeat even if a former leader has checked it
		q.unconfirmed.Store(nil)
	}
	return res, err
}
