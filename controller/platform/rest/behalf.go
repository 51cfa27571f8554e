package rest

import "context"

// OnBehalfOf returns a context for work that continues after the principal's request has ended. Actor, PrincipalOf and Authorize
// work in it as in a handler, with the principal's roles at the time of each call. Commands carry the correlation ID
// and the reason.
func (s *API) OnBehalfOf(ctx context.Context, who *Principal, correlation, reason string) context.Context {
	q := &Request{Caller: who, api: s, correlation: correlation, Reason: reason}
	return context.WithValue(ctx, requestKey{}, q)
}
