package proxy

import (
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
)

// result is what became of a connection to the CQL port.
type result int

const (
	routed result = iota
	silent
	notTLS
	unknownNode
	unreachable
)

var resultNames = [...]string{routed: "routed", silent: "silent", notTLS: "not-tls", unknownNode: "unknown-node", unreachable: "unreachable"}

type counters struct {
	results                         [len(resultNames)]atomic.Uint64
	toNodes, toClients              atomic.Uint64
	metadataServed, metadataRefused atomic.Uint64
}

func desc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(name, help, append([]string{"gateway"}, labels...), nil)
}

var (
	readyDesc       = desc("csm_gateway_ready", "1 if this process has routes and a valid certificate for the gateway, else 0.")
	openDesc        = desc("csm_gateway_open_connections", "Open connections on the gateway's CQL port.")
	connectionsDesc = desc("csm_gateway_connections_total",
		"Connections to the CQL port, by result: routed, silent, not-tls, unknown-node or unreachable.", "result")
	overflowsDesc = desc("csm_gateway_overflows_total", "Times that the CQL port was out of connections or file descriptors.")
	bytesDesc     = desc("csm_gateway_bytes_total", "Bytes that the gateway has carried, by destination: node or client.", "to")
	metadataDesc  = desc("csm_gateway_metadata_requests_total",
		"Clients of the metadata service, by result: served, or refused for their certificate.", "result")
	routesDesc   = desc("csm_gateway_routes", "Nodes that the gateway routes to.")
	readTimeDesc = desc("csm_gateway_routes_timestamp_seconds", "When the gateway last read its routes from a controller.")
	notAfterDesc = desc("csm_gateway_certificate_not_after_timestamp_seconds", "When the metadata service's certificate expires.")
)

// Descs describes the metrics of a Proxy.
func Descs() []*prometheus.Desc {
	return []*prometheus.Desc{readyDesc, openDesc, connectionsDesc, overflowsDesc, bytesDesc, metadataDesc, routesDesc, readTimeDesc,
		notAfterDesc}
}

// Collect sends the metrics.
func (p *Proxy) Collect(to chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, v int64) {
		to <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, float64(v), p.Name)
	}
	counter := func(d *prometheus.Desc, v *atomic.Uint64, labels ...string) {
		to <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(v.Load()), append([]string{p.Name}, labels...)...)
	}
	if p.Ready() == nil {
		gauge(readyDesc, 1)
	} else {
		gauge(readyDesc, 0)
	}
	gauge(openDesc, int64(p.cql.count()))
	for i, name := range resultNames {
		counter(connectionsDesc, &p.counters.results[i], name)
	}
	counter(overflowsDesc, &p.cql.overflows)
	counter(bytesDesc, &p.counters.toNodes, "node")
	counter(bytesDesc, &p.counters.toClients, "client")
	counter(metadataDesc, &p.counters.metadataServed, "served")
	counter(metadataDesc, &p.counters.metadataRefused, "refused")
	r := p.routes.Load()
	gauge(routesDesc, int64(len(r.Routes)))
	gauge(readTimeDesc, max(r.readTime.Unix(), 0))
	if c := p.certificate.Load(); c != nil {
		gauge(notAfterDesc, c.Leaf.NotAfter.Unix())
	}
}
