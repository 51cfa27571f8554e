package tracing

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	traceID = "4bf92f3577b34da6a3ce929d0e0e4736"
	sampled = "00-" + traceID + "-00f067aa0ba902b7-01"
)

func newTracer() (*Tracer, *tracetest.SpanRecorder) {
	recorder := tracetest.NewSpanRecorder()
	t := sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(recorder)).Tracer("test")
	return New(t, t), recorder
}

func TestTracingThatIsOffAllocatesNothing(t *testing.T) {
	var off *Tracer
	background, err := t.Context(), fault.New(fault.Refused, "no", "no")
	if n := testing.AllocsPerRun(100, func() {
		ctx, request := off.Serve(background, sampled, "request")
		ctx, span := Start(Outgoing(ctx), "work")
		span.Set("key", span.Traceparent()+span.TraceID())
		span.SetInt("number", 1)
		Waited(ctx, "wait", time.Time{})
		span.End(err)
		request.End(nil)
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func TestOnlyAValidSampledParentIsContinued(t *testing.T) {
	tracer, _ := newTracer()
	serve := func(parent string) Span {
		_, s := tracer.Serve(t.Context(), parent, "request")
		return s
	}
	if id := serve(sampled).TraceID(); id != traceID {
		t.Errorf("the trace is %q", id)
	}
	if serve(strings.TrimSuffix(sampled, "1") + "0").Recording() {
		t.Error("a trace that the caller does not sample was recorded")
	}
	for _, bad := range []string{"", "x", sampled[:40], strings.ToUpper(sampled), strings.Repeat("0", 1<<16)} {
		if id := serve(bad).TraceID(); id == "" || id == traceID {
			t.Errorf("%.60q gave the trace %q, want a new one", bad, id)
		}
	}
}

func TestAFailureGivesItsReasonButNotItsMessage(t *testing.T) {
	tracer, recorder := newTracer()
	ctx, _ := tracer.Serve(t.Context(), sampled, "request")
	ctx, span := Start(ctx, "work")
	span.End(fault.New(fault.Refused, "name-not-allowed", "secret.example is not allowed"))
	if got := recorder.Ended()[0]; got.Status().Description != "name-not-allowed" || len(got.Events()) > 0 {
		t.Errorf("the span has the status %v and the events %v", got.Status(), got.Events())
	}
	var out strings.Builder
	log := Logger(slog.New(slog.NewTextHandler(&out, nil))).With("controller", "csm1")
	log.InfoContext(ctx, "traced")
	log.InfoContext(context.Background(), "not traced")
	if strings.Count(out.String(), "trace_id") != 1 || !strings.Contains(out.String(), "trace_id="+traceID) {
		t.Errorf("the log is %s", &out)
	}
}

func TestAnEntryIsRememberedForAnHour(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tracer, _ := newTracer()
		want := tracer.Apply(sampled, 7).Traceparent()
		if got := tracer.Entry(7); got != want || !strings.Contains(got, traceID) || tracer.Entry(7+entrySlots) != "" {
			t.Errorf("got %q, want %q for this index only", got, want)
		}
		time.Sleep(entryLifetime)
		if got := tracer.Entry(7); got != "" {
			t.Errorf("got %q after an hour", got)
		}
	})
}
