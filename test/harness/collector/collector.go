//go:build linux

// Package collector runs the OTLP receiver of the OpenTelemetry Collector, and returns the spans that it has accepted.
// The receiver is a Go module of its own, so that the Collector's dependencies stay out of CSM's.
package collector

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/port"
	"github.com/cassandra-security-manager/csm/test/harness/process"
)

// Collector is a running receiver.
type Collector struct {
	*process.Process
	// Endpoint is the value for tracing.endpoint.
	Endpoint string
}

// Span is a span as the receiver decoded it. IDs are in hex, and Parent is empty for the root of a trace.
type Span struct {
	Trace, ID, Parent, Name string
	Start, End              time.Time
	Failed                  bool
	Attributes, Resource    map[string]any
}

// Start builds the receiver into dir and starts it. The working directory must be inside the repository.
func Start(ctx context.Context, dir string) (*Collector, error) {
	module, err := exec.CommandContext(ctx, "go", "env", "GOMOD").Output()
	if err != nil {
		return nil, fmt.Errorf("finding the repository: %w", err)
	}
	program := filepath.Join(dir, "receiver")
	build := exec.CommandContext(ctx, "go", "build", "-trimpath", "-buildvcs=false", "-o", program, ".")
	build.Dir = filepath.Join(filepath.Dir(strings.TrimSpace(string(module))), "test", "harness", "collector", "receiver")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("building the OTLP receiver: %w\n%s", err, out)
	}
	number, err := port.Free()
	if err != nil {
		return nil, err
	}
	address := fmt.Sprint("127.0.0.1:", number)
	p, err := process.Start(process.Spec{Name: "OTLP receiver", Path: program, Args: []string{address},
		Log: program + ".log"})
	if err != nil {
		return nil, err
	}
	if err := p.Settle(ctx, 20*time.Millisecond, func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	}); err != nil {
		p.Kill()
		return nil, err
	}
	return &Collector{p, "http://" + address}, nil
}

// Spans returns all spans so far.
func (c *Collector) Spans() (spans []Span, err error) {
	data, err := os.ReadFile(c.Log)
	for line := range bytes.Lines(data) {
		if !bytes.HasSuffix(line, []byte("\n")) { // still being written
			break
		}
		var s Span
		if err := json.Unmarshal(line, &s); err != nil {
			return nil, fmt.Errorf("the receiver printed %.200q: %w", line, err)
		}
		spans = append(spans, s)
	}
	return spans, err
}
