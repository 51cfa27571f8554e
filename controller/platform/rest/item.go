package rest

import (
	"context"
	"net/http"

	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Item runs one item of a batch as if it were a POST of its own to path, with key as its Idempotency-Key. It returns
// the problem that such a request would get, or nil, and audits a refusal in the same way. Items may run concurrently.
//
// The handler of the batch checks the permission. The caller's rate limit counts the batch as one request.
func (s *API) Item(ctx context.Context, path, key string, do func(ctx context.Context) error) *Problem {
	batch := RequestOf(ctx)
	q := &Request{id: batch.id, correlation: batch.correlation, path: batch.path, source: batch.source, Reason: batch.Reason,
		body: batch.body, start: batch.start, Caller: batch.Caller, api: s, permission: batch.permission, partial: batch.partial,
		applied: batch.applied, saw: batch.saw, Leave: func() {}}
	if key != "" {
		q.Idempotency = idempotencyOf(q.Caller.Actor, path, key)
	}
	ctx = withRequest(ctx, q)
	try := func() error { // recoverPanic would fail the whole batch
		return panics.Catch(s.Logger, "POST "+path, func() error { return do(ctx) })
	}

	err := try()
	if fault.Is(err, fault.NotFound) || fault.HasReason(err, "no-issuer") {
		again, reason := s.missing(ctx, true, nil, err)
		if err = reason; again {
			err = try()
		}
	}
	if err == nil {
		return nil
	}
	p := s.reported(ctx, err)
	s.auditRefusal(ctx, http.MethodPost, q.path, nil)
	return p
}
