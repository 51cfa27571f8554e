package rest

import (
	"context"
	"net/http"
	"strconv"
	"strings"

	"github.com/go-chi/chi/v5"

	"github.com/cassandra-security-manager/csm/controller/platform/tracing"
)

// HeaderTraceID holds the ID of a request's trace, if the trace is recorded.
const HeaderTraceID = "X-Trace-Id"

// startSpan begins the span of an API call. Health checks, pages and streams have none.
func (s *API) startSpan(w http.ResponseWriter, r *http.Request) (context.Context, tracing.Span) {
	if s.Tracer == nil || !strings.HasPrefix(r.URL.Path, "/v1/") || r.Header.Get("Upgrade") != "" || IsWatch(r) {
		return r.Context(), tracing.Span{}
	}
	ctx, span := s.Tracer.Serve(r.Context(), r.Header.Get("Traceparent"), "HTTP")
	if span.Recording() {
		w.Header().Set(HeaderTraceID, span.TraceID())
	}
	return ctx, span
}

// endSpan follows OpenTelemetry's conventions for HTTP servers: the route names the span, and only 5xx is a failure.
func endSpan(span tracing.Span, r *http.Request, q *Request, status int) {
	if !span.Recording() {
		return
	}
	if route := chi.RouteContext(r.Context()).RoutePattern(); route != "" {
		span.Rename(r.Method + " " + route)
		span.Set("http.route", route)
	}
	span.Set("http.request.method", r.Method)
	span.Set("url.path", strings.ToValidUTF8(r.URL.Path, "?")) // one invalid string would fail the export of a whole batch
	span.SetInt("http.response.status_code", int64(status))
	span.Set("csm.request_id", q.id)
	if status >= http.StatusInternalServerError {
		span.Fail(strconv.Itoa(status))
	}
	span.End(nil)
}
