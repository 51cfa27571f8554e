// Package otlp sends a controller's spans to an OpenTelemetry receiver over gRPC.
//
// Tracing never delays or stops the controller. Spans wait in a bounded queue, and are dropped while the receiver is
// slow or down. A metric counts them, and a health condition gives the cause.
package otlp

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"net/url"
	"os"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	"go.opentelemetry.io/otel/sdk/resource"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	collector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/cassandra-security-manager/csm/controller/platform/tracing"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

const (
	// maxQueued spans take about 10 MB.
	maxQueued     = 8192
	sendEvery     = time.Second
	sendTimeout   = 10 * time.Second
	closeTimeout  = 2 * time.Second
	maxValueBytes = 512
)

// Exporter owns the connection to the receiver. A nil Exporter means that tracing is off.
type Exporter struct {
	config     Config
	controller string
	logger     *slog.Logger
	conn       *grpc.ClientConn
	client     *otlptrace.Exporter
	queue      sdktrace.SpanProcessor
	tracer     *tracing.Tracer

	recorded, exported atomic.Uint64
	failure            atomic.Pointer[fault.Error]
	// partial belongs to the last export. The queue runs one export at a time.
	partial *collector.ExportTracePartialSuccess
}

// Open starts the export for a checked configuration, without waiting for the receiver. It returns nil if tracing is off.
func Open(ctx context.Context, c Config, controller, region string, logger *slog.Logger) (*Exporter, error) {
	if c.Endpoint == "" {
		return nil, nil
	}
	u, err := url.Parse(c.Endpoint)
	if err != nil {
		return nil, err
	}
	security := insecure.NewCredentials()
	if u.Scheme == "https" {
		roots, err := c.Roots()
		if err != nil {
			return nil, err
		}
		security = credentials.NewTLS(&tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12})
	}
	e := &Exporter{config: c, controller: controller, logger: logger}
	if e.conn, err = grpc.NewClient(u.Host, grpc.WithTransportCredentials(security),
		grpc.WithDisableServiceConfig(), grpc.WithUnaryInterceptor(e.takePartialSuccess)); err != nil {
		return nil, err
	}
	// Without retries, an error names its real cause instead of a deadline.
	e.client, err = otlptracegrpc.New(ctx, otlptracegrpc.WithGRPCConn(e.conn), otlptracegrpc.WithTimeout(sendTimeout),
		otlptracegrpc.WithRetry(otlptracegrpc.RetryConfig{Enabled: false}))
	if err != nil {
		return nil, err
	}
	e.queue = countingQueue{sdktrace.NewBatchSpanProcessor(sender{e}, sdktrace.WithMaxQueueSize(maxQueued),
		sdktrace.WithBatchTimeout(sendEvery)), &e.recorded}
	e.tracer = tracing.New(
		e.provider(attribute.String("service.name", "csm-controller"), attribute.String("service.instance.id", controller),
			attribute.String("service.version", term.Version), attribute.String("csm.region", region)).Tracer("csm"),
		e.provider(attribute.String("service.name", "csm-agent")).Tracer("csm"))
	return e, nil
}

// Roots reads the CA file. It returns nil, which stands for the CAs of the operating system, if none is configured.
func (c Config) Roots() (*x509.CertPool, error) {
	if c.CA == "" {
		return nil, nil
	}
	roots := x509.NewCertPool()
	if data, err := os.ReadFile(c.CA); err != nil || !roots.AppendCertsFromPEM(data) {
		return nil, fault.New(fault.Invalid, "bad-ca-file", "cannot read a PEM certificate from %s", c.CA).
			Do("check tracing.ca, and that the controller's user may read the file")
	}
	return roots, nil
}

func (e *Exporter) provider(service ...attribute.KeyValue) *sdktrace.TracerProvider {
	limits := sdktrace.NewSpanLimits()
	limits.AttributeValueLengthLimit = maxValueBytes
	return sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(e.queue),
		sdktrace.WithResource(resource.NewSchemaless(service...)),
		sdktrace.WithSampler(sdktrace.ParentBased(sdktrace.TraceIDRatioBased(e.config.SampleRatio))),
		sdktrace.WithRawSpanLimits(limits))
}

// Tracer returns the tracer, which is nil if tracing is off.
func (e *Exporter) Tracer() *tracing.Tracer {
	if e == nil {
		return nil
	}
	return e.tracer
}

// Close sends the queued spans, for at most two seconds.
func (e *Exporter) Close() {
	if e == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	if err := e.queue.Shutdown(ctx); err != nil {
		e.logger.Warn("failed to send the last spans", "error", err)
	}
	e.conn.Close()
}

// countingQueue counts the spans that are offered to a queue, which drops some when it is full.
type countingQueue struct {
	sdktrace.SpanProcessor
	offered *atomic.Uint64
}

func (q countingQueue) OnEnd(s sdktrace.ReadOnlySpan) {
	q.offered.Add(1)
	q.SpanProcessor.OnEnd(s)
}

// takePartialSuccess removes a partial success from an answer. The library would make it an error that hides the count.
func (e *Exporter) takePartialSuccess(ctx context.Context, method string, request, reply any, conn *grpc.ClientConn,
	invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
	err := invoke(ctx, method, request, reply, conn, options...)
	if answer, ok := reply.(*collector.ExportTraceServiceResponse); ok {
		if warning := answer.PartialSuccess.GetErrorMessage(); warning != "" && e.partial.GetErrorMessage() == "" {
			e.logger.Warn("the receiver of spans sent a warning", "warning", fmt.Sprintf("%.300s", warning),
				"rejected", answer.PartialSuccess.GetRejectedSpans())
		}
		e.partial, answer.PartialSuccess = answer.PartialSuccess, nil
	}
	return err
}

// sender exports batches. It reports failures itself, because the SDK would print each one to stderr.
type sender struct{ *Exporter }

func (s sender) ExportSpans(ctx context.Context, spans []sdktrace.ReadOnlySpan) error {
	headers, err := s.config.headers()
	if err == nil {
		err = s.client.ExportSpans(metadata.AppendToOutgoingContext(ctx, headers...), spans)
	}
	accepted := int64(len(spans)) - max(s.partial.GetRejectedSpans(), 0)
	if err == nil && accepted <= 0 {
		err = fmt.Errorf("the receiver rejected all spans: %s", s.partial.GetErrorMessage())
	}
	if err == nil {
		s.exported.Add(uint64(accepted))
		if s.failure.Swap(nil) != nil {
			s.logger.Info("spans reach the receiver again", "endpoint", s.config.Endpoint)
		}
		return nil
	}
	f := fault.New(fault.Unavailable, "tracing-failed", "%s cannot send spans to %s: %.300s",
		s.controller, s.config.Endpoint, status.Convert(err).Message()).
		Do("check the section tracing, and that the receiver serves OTLP over gRPC, usually on port 4317")
	if s.failure.Swap(f) == nil {
		s.logger.Warn("failed to send spans; dropping them until the receiver answers", "endpoint", s.config.Endpoint,
			"error", err)
	}
	return nil
}

func (s sender) Shutdown(ctx context.Context) error { return s.client.Shutdown(ctx) }
