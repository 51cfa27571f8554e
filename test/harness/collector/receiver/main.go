// Command receiver runs the OTLP receiver of the OpenTelemetry Collector, and prints each span as a line of JSON.
//
// Usage: receiver ADDRESS
package main

import (
	"context"
	"encoding/json"
	"log"
	"os"
	"sync"

	"go.opentelemetry.io/collector/component"
	"go.opentelemetry.io/collector/component/componenttest"
	"go.opentelemetry.io/collector/confmap"
	"go.opentelemetry.io/collector/consumer"
	"go.opentelemetry.io/collector/pdata/ptrace"
	"go.opentelemetry.io/collector/receiver"
	"go.opentelemetry.io/collector/receiver/otlpreceiver"
)

func main() {
	factory := otlpreceiver.NewFactory()
	config := factory.CreateDefaultConfig()
	settings := map[string]any{"protocols": map[string]any{"grpc": map[string]any{"endpoint": os.Args[1]}}}
	check(confmap.NewFromStringMap(settings).Unmarshal(config))
	next, err := consumer.NewTraces(printSpans)
	check(err)
	r, err := factory.CreateTraces(context.Background(),
		receiver.Settings{ID: component.NewID(factory.Type()), TelemetrySettings: componenttest.NewNopTelemetrySettings()},
		config, next)
	check(err)
	check(r.Start(context.Background(), componenttest.NewNopHost()))
	select {}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

var stdout sync.Mutex

func printSpans(_ context.Context, traces ptrace.Traces) error {
	stdout.Lock()
	defer stdout.Unlock()
	out := json.NewEncoder(os.Stdout)
	for _, resource := range traces.ResourceSpans().All() {
		for _, scope := range resource.ScopeSpans().All() {
			for _, s := range scope.Spans().All() {
				check(out.Encode(map[string]any{"trace": s.TraceID().String(), "id": s.SpanID().String(),
					"parent": s.ParentSpanID().String(), "name": s.Name(), "start": s.StartTimestamp().AsTime(),
					"end": s.EndTimestamp().AsTime(), "failed": s.Status().Code() == ptrace.StatusCodeError,
					"attributes": s.Attributes().AsRaw(), "resource": resource.Resource().Attributes().AsRaw()}))
			}
		}
	}
	return nil
}
