package rest

import (
	"context"
	"fmt"
	"net/http"
	"runtime/debug"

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
	err := recovering(ctx, do)
	if fault.Is(err, fault.NotFound) || fault.HasReason(err, "no-issuer") {
		again, reason := s.missing(ctx, true, nil, err)
		if err = reason; again {
			err = recovering(ctx, do)
		}
	}
	if err == nil {
		return nil
	}
	p := s.reported(ctx, err)
	s.auditRefusal(ctx, http.MethodPost, q.path, nil)
	return p
}

// recovering turns a panic into an error. recoverPanic does not cover the goroutine of an item.
func recovering(ctx context.Context, do func(ctx context.Context) error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v\n%s", p, debug.Stack())
		}
	}()
	return do(ctx)
}
