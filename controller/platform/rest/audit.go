package rest

import (
	"context"
	"crypto/tls"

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
		Doc: "A policy, a gate or the rate limit refused a request."}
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

// auditRefusal records a request that was denied or refused, unless an event describes its failure already.
func (s *API) auditRefusal(ctx context.Context, method, path string, conn *tls.ConnectionState) {
	q := RequestOf(ctx)
	f := q.failure.Load()
	if f == nil || s.Events == nil || q.failureRecorded.Load() {
		return
	}
	name, limited := scopeOf(path), f.Reason == "rate-limit"
	e := RequestRefused.On(name).Failed(f)
	switch {
	case e.Result == events.Denied, f.Code == fault.Refused && q.Caller == anonymous:
		e = RequestDenied.On(name).Failed(f)
		e.Result = events.Denied
	case f.Code != fault.Refused && !limited, state.OnlyTries(ctx):
		return
	}
	// The path is the caller's text, so it must not invent a tenant.
	if e.Tenant != "" && (q.Caller == anonymous || limited || s.Exists != nil && s.Exists(ctx, e.Tenant, nil) != nil) {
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
