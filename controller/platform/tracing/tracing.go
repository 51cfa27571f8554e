// Package tracing records OpenTelemetry spans. Package otlp exports them.
//
// Only the entry points of a controller hold a Tracer: the REST API, the agents' port, the cluster port and the raft
// log. All other code calls Start, which records a span only below one that is being recorded. With tracing off, the
// Tracer is nil, and Start costs one lookup in the context and allocates nothing.
//
// Spans hold names of resources and reasons of faults. They never hold bodies, queries or error messages, which can
// contain users' data.
package tracing

import (
	"context"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"
	"google.golang.org/grpc/metadata"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Header is the HTTP header and the gRPC metadata key that carries a parent span (W3C Trace Context).
const Header = "traceparent"

// Span is a span that is being recorded. The zero Span records nothing.
type Span struct {
	span   trace.Span
	tracer trace.Tracer
}

type spanKey struct{}

// Current returns the span of ctx.
func Current(ctx context.Context) Span {
	s, _ := ctx.Value(spanKey{}).(Span)
	return s
}

// start begins a span below parent, which may be invalid. It returns ctx unchanged if the trace is not sampled.
func start(ctx context.Context, t trace.Tracer, parent trace.SpanContext, name string,
	o ...trace.SpanStartOption) (context.Context, Span) {
	_, span := t.Start(trace.ContextWithSpanContext(context.Background(), parent), name, o...)
	if !span.IsRecording() {
		return ctx, Span{}
	}
	s := Span{span, t}
	return context.WithValue(ctx, spanKey{}, s), s
}

// Start begins a span below the span of ctx, if there is one. The caller must call End.
func Start(ctx context.Context, name string) (context.Context, Span) {
	parent := Current(ctx)
	if !parent.Recording() {
		return ctx, Span{}
	}
	return start(ctx, parent.tracer, parent.span.SpanContext(), name)
}

// Waited records a wait that ends now, if it took at least a millisecond.
func Waited(ctx context.Context, name string, since time.Time) {
	if parent := Current(ctx); parent.Recording() && time.Since(since) >= time.Millisecond {
		_, s := start(ctx, parent.tracer, parent.span.SpanContext(), name, trace.WithTimestamp(since))
		s.End(nil)
	}
}

// Recording reports whether the span is recorded. Callers use it to skip the work of computing attributes.
func (s Span) Recording() bool { return s.span != nil }

// Set sets an attribute, unless the value is empty.
func (s Span) Set(key, value string) {
	if s.Recording() && value != "" {
		s.span.SetAttributes(attribute.String(key, value))
	}
}

// SetInt sets a numeric attribute.
func (s Span) SetInt(key string, value int64) {
	if s.Recording() {
		s.span.SetAttributes(attribute.Int64(key, value))
	}
}

// Rename replaces the span's name.
func (s Span) Rename(name string) {
	if s.Recording() {
		s.span.SetName(name)
	}
}

// Fail marks the span as failed for a reason, which is a stable word.
func (s Span) Fail(reason string) {
	if s.Recording() {
		s.Set("error.type", reason)
		s.span.SetStatus(codes.Error, reason)
	}
}

// End ends the span. It marks the span as failed if err is not nil.
func (s Span) End(err error) {
	if !s.Recording() {
		return
	}
	if err != nil {
		s.Fail(fault.From(fault.FromGRPC(err)).Reason)
	}
	s.span.End()
}

// TraceID returns the ID of the span's trace in hex, or "".
func (s Span) TraceID() string {
	if !s.Recording() {
		return ""
	}
	return s.span.SpanContext().TraceID().String()
}

// Traceparent returns the value of Header that makes this span the parent of another process's span, or "".
func (s Span) Traceparent() string {
	if !s.Recording() {
		return ""
	}
	c := s.span.SpanContext()
	return "00-" + c.TraceID().String() + "-" + c.SpanID().String() + "-01"
}

// parse reads a value of Header. The result is invalid if the value is.
func parse(traceparent string) trace.SpanContext {
	if traceparent == "" {
		return trace.SpanContext{}
	}
	carrier := propagation.MapCarrier{Header: traceparent}
	return trace.SpanContextFromContext(propagation.TraceContext{}.Extract(context.Background(), carrier))
}

// Outgoing returns a context whose gRPC calls continue the trace of ctx.
func Outgoing(ctx context.Context) context.Context {
	if s := Current(ctx); s.Recording() {
		return metadata.AppendToOutgoingContext(ctx, Header, s.Traceparent())
	}
	return ctx
}

// Incoming returns the value of Header in a gRPC call, or "".
func Incoming(ctx context.Context) string {
	if values := metadata.ValueFromIncomingContext(ctx, Header); len(values) > 0 {
		return values[0]
	}
	return ""
}
