package otlp

import (
	"context"
	"log/slog"
	"net"
	"slices"
	"strings"
	"testing"

	collector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/cassandra-security-manager/csm/shared/config"
)

// guardedReceiver accepts spans only with an API key.
type guardedReceiver struct {
	collector.UnimplementedTraceServiceServer
}

func (guardedReceiver) Export(ctx context.Context,
	_ *collector.ExportTraceServiceRequest) (*collector.ExportTraceServiceResponse, error) {
	if !slices.Equal(metadata.ValueFromIncomingContext(ctx, "authorization"), []string{"Bearer a:b"}) {
		return nil, status.Error(codes.Unauthenticated, "wrong key")
	}
	return &collector.ExportTraceServiceResponse{PartialSuccess: &collector.ExportTracePartialSuccess{ErrorMessage: "a warning",
		RejectedSpans: int64(len(metadata.ValueFromIncomingContext(ctx, "x-reject")))}}, nil
}

func TestAFailedExportIsCountedAndReportedUntilOneSucceeds(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	collector.RegisterTraceServiceServer(server, guardedReceiver{})
	go server.Serve(l)
	defer server.Stop()
	e, err := Open(t.Context(), Config{Endpoint: "http://" + l.Addr().String(), Headers: "env:TEST_HEADERS",
		SampleRatio: 1},
		"csm1", "eu", slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	for _, c := range []struct{ headers, problem string }{
		{"Authorization: Bearer other", "wrong key"},
		{"authorization=Bearer a:b", "is not a header"},
		{"X-Reject: 1\nAuthorization: Bearer a:b", "rejected all spans"},
		{"X-Scope: a\r\nAuthorization: Bearer a:b\r\n", ""},
	} {
		t.Setenv("TEST_HEADERS", c.headers)
		_, span := e.Tracer().Serve(t.Context(), "", "request")
		span.End(nil)
		if err := e.queue.ForceFlush(t.Context()); err != nil {
			t.Fatal(err)
		}
		got, _ := e.conditions(t.Context())
		if (len(got) == 0) != (c.problem == "") || len(got) > 0 && !strings.Contains(got[0].Message, c.problem) {
			t.Errorf("%q: the conditions are %+v, want %q", c.headers, got, c.problem)
		}
	}
	if e.recorded.Load() != 4 || e.exported.Load() != 1 {
		t.Errorf("%d of %d spans count as exported, want 1 of 4", e.exported.Load(), e.recorded.Load())
	}
}

func TestMistakesInTheSectionAreNamed(t *testing.T) {
	for c, key := range map[Config]string{
		{Headers: "env:A"}:                               "endpoint",
		{Endpoint: "otel:4317"}:                          "endpoint",
		{Endpoint: "http://otel"}:                        "endpoint",
		{Endpoint: "http://otel:4318/v1/traces"}:         "endpoint",
		{Endpoint: "http://otel:4317", CA: "/ca.pem"}:    "ca",
		{Endpoint: "https://otel:4317", SampleRatio: 10}: "sample_ratio",
	} {
		var p config.Problems
		c.Check(&p)
		if got := p.List(); len(got) != 1 || got[0].Key != "tracing."+key {
			t.Errorf("%+v: got %v, want one problem with %s", c, got, key)
		}
	}
}
