package rest

import (
	"context"
	"crypto/tls"
	"net/http"

	"google.golang.org/grpc/peer"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Events of requests that end before they reach the raft log.
var (
	RequestDenied = events.Type{Name: "request.deny", Severity: events.Low, Security: true,
		Doc: "A request had no valid credential, or its caller lacks a permission."}
	RequestRefused = events.Type{Name: "request.refuse",
		Doc: "A change was invalid, or a policy, a gate or the rate limit refused a request."}
	RequestFailed = events.Type{Name: "request.fail", Doc: "A change was not made, because CSM or a system that it uses did not work."}
)

// Origin implements events.Request.
func (q *Request) Origin() events.Origin {
	return events.Origin{Actor: q.Caller.Actor, Source: q.source, Reason: q.Reason, Correlation: q.correlation}
}

// FailureRecorded implements events.Request.
func (q *Request) FailureRecorded() { q.failureRecorded.Store(true) }

// withOrigin adds to a proposal what its audit event needs to know about the caller.
func withOrigin(ctx context.Context, p state.Proposal) state.Proposal {
	if q := RequestOf(ctx); q != nil {
		p.Source, p.Resource = q.source, scopeOf(q.path)
	} else if agent, ok := peer.FromContext(ctx); ok && agent.Addr != nil {
		p.Source = host(agent.Addr.String())
	}
	return p
}

// attempt is what decides whether a request that ended in a fault is recorded.
type attempt struct {
	method, path      string
	anonymous, dryRun bool
}

// eventType returns the type of the attempt's event, or false if it gets none.
func (a attempt) eventType(f *fault.Error) (events.Type, bool) {
	change := !a.anonymous && !a.dryRun && a.method != http.MethodGet && a.method != http.MethodHead
	switch result := events.ResultOf(f); {
	case isLoginStep(a.path, f.Reason):
		return events.Type{}, false
	case result == events.Denied, f.Code == fault.Refused && a.anonymous:
		return RequestDenied, true
	case f.Code == fault.Refused, f.Reason == "rate-limit":
		return RequestRefused, !a.dryRun
	case f.Code == fault.Unknown, f.Code == fault.Partial, f.Code == fault.Running: // what took effect has its own events
		return events.Type{}, false
	case result == events.Failed:
		return RequestFailed, change
	}
	return RequestRefused, change
}

// isLoginStep reports whether a fault only tells a well-behaved client to log in or to refresh its session.
func isLoginStep(path, reason string) bool {
	switch reason {
	case "token-expired":
		return true
	case "no-certificate", "password-change-required", "mfa-enrolment-required":
		return path == "/v1/whoami" || path == "/v1/whoami:canI"
	case "session-ended":
		return path == "/v1/auth:refresh"
	}
	return false
}

// auditRefusal records a request that did not succeed, unless an event describes its failure already.
func (s *API) auditRefusal(ctx context.Context, method, path string, conn *tls.ConnectionState) {
	q := RequestOf(ctx)
	f := q.failure.Load()
	if f == nil || s.Events == nil || q.failureRecorded.Load() {
		return
	}
	// Clients ask for the plan of a change first, and never send a change whose plan is refused.
	x, _ := ctx.Value(exchangeKey{}).(*exchange)
	planOnly := x != nil && x.planOnly
	t, record := attempt{method, path, q.Caller == anonymous, state.OnlyTries(ctx) && !planOnly}.eventType(f)
	if !record {
		return
	}
	e := t.On(scopeOf(path)).Failed(f)
	if t == RequestDenied {
		e.Result = events.Denied
	}
	if f.Code == fault.Internal { // the details are only for the controller's log
		e.Message = "internal controller error in request " + q.id
	}
	if planOnly {
		e = e.With("stage", "plan")
	}
	// The path is the caller's text, so it must not invent a tenant.
	if e.Tenant != "" && (q.Caller == anonymous || f.Reason == "rate-limit" || s.Exists != nil && s.Exists(ctx, e.Tenant, nil) != nil) {
		e.Tenant = ""
	}
	if q.Caller == anonymous && conn != nil && len(conn.PeerCertificates) > 0 {
		if uris := conn.PeerCertificates[0].URIs; len(uris) > 0 {
			e = e.With("claimedIdentity", uris[0].String())
		}
	}
	s.Events.Record(ctx, e.With("permission", q.permission).With("request", method+" "+path))
}

// DeclareEvents adds a feature's types of events to the catalogue.
func (s *API) DeclareEvents(types ...events.Type) { s.eventTypes = append(s.eventTypes, types...) }

// EventTypes returns the declared types by name. The list is complete once every feature is registered.
func (s *API) EventTypes() []events.Type {
	return ByName(s.eventTypes, func(t events.Type) string { return t.Name })
}
