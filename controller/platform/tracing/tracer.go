package tracing

import (
	"context"
	"sync"
	"time"

	"go.opentelemetry.io/otel/trace"
)

// A request for a renewal waits in the state until an agent claims it. The claim names only the request's raft index.
// Each controller therefore remembers the spans of recent traced entries. A claim for an entry that it has forgotten
// starts a trace of its own.
const (
	entrySlots = 16384
	// entryLifetime keeps a scheduled renewal out of the trace of the last requested one, whose index it repeats.
	entryLifetime = time.Hour
)

// Tracer starts the spans of a controller's entry points. A nil Tracer records nothing.
type Tracer struct {
	own, agents trace.Tracer

	mu      sync.Mutex
	entries [entrySlots]entry
}

type entry struct {
	index       uint64
	traceparent string
	applied     time.Time
}

// New returns a Tracer. own records the controller's spans, and agents those that it records for agents.
func New(own, agents trace.Tracer) *Tracer { return &Tracer{own: own, agents: agents} }

var serverKind = []trace.SpanStartOption{trace.WithSpanKind(trace.SpanKindServer)}

// Serve begins the span of a request. It starts a new trace if traceparent is empty or malformed.
func (t *Tracer) Serve(ctx context.Context, traceparent, name string) (context.Context, Span) {
	if t == nil {
		return ctx, Span{}
	}
	return start(ctx, t.own, parse(traceparent), name, serverKind...)
}

// Apply begins the span in which this controller applies a raft entry, and remembers it for Entry.
func (t *Tracer) Apply(traceparent string, index uint64) Span {
	_, s := start(context.Background(), t.own, parse(traceparent), "raft apply", trace.WithSpanKind(trace.SpanKindConsumer))
	s.SetInt("csm.raft.index", int64(index))
	t.mu.Lock()
	defer t.mu.Unlock()
	t.entries[index%entrySlots] = entry{index, s.Traceparent(), time.Now()}
	return s
}

// Entry returns the traceparent for work that a raft entry has caused, or "".
func (t *Tracer) Entry(index uint64) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	if e := t.entries[index%entrySlots]; e.index == index && time.Since(e.applied) < entryLifetime {
		return e.traceparent
	}
	return ""
}

// AgentSpan begins a span that an agent has timed and reported. The caller must call EndAt.
func (t *Tracer) AgentSpan(traceparent, name string, began time.Time) Span {
	_, s := start(context.Background(), t.agents, parse(traceparent), name, trace.WithTimestamp(began))
	return s
}

// EndAt ends the span at a given time.
func (s Span) EndAt(end time.Time) {
	if s.Recording() {
		s.span.End(trace.WithTimestamp(end))
	}
}
