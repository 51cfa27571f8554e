package otlp

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

var (
	recorded = feature.Desc("csm_trace_spans_recorded_total",
		"Spans that this controller has recorded. Absent while tracing is off.")
	exported = feature.Desc("csm_trace_spans_exported_total",
		"Spans that the OTLP receiver has accepted. The other recorded spans are queued or were dropped.")
)

// Feature returns the metrics and the health condition of the export.
func (e *Exporter) Feature() feature.Feature {
	return feature.Feature{Conditions: e.conditions,
		Metrics: []feature.Metrics{{Descs: []*prometheus.Desc{recorded, exported}, Collect: e.collect}}}
}

func (e *Exporter) collect(_ context.Context, to chan<- prometheus.Metric) error {
	if e != nil {
		to <- prometheus.MustNewConstMetric(exported, prometheus.CounterValue, float64(e.exported.Load()))
		to <- prometheus.MustNewConstMetric(recorded, prometheus.CounterValue, float64(e.recorded.Load()))
	}
	return nil
}

var tracingFailed = health.Define(health.Kind{Type: "tracing-failed", Scope: health.Controller,
	Severity: health.Warning, Check: health.CheckControllers, Doc: "A controller cannot export its traces."})

func (e *Exporter) conditions(context.Context) ([]health.Condition, error) {
	if e == nil {
		return nil, nil
	}
	f := e.failure.Load()
	if f == nil {
		return nil, nil
	}
	return []health.Condition{tracingFailed.On(resource.Controller(e.controller), "%s", f.Message).Do(f.Remedy)}, nil
}
