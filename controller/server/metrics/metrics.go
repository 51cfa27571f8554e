// Package metrics serves the metrics of a controller: its own, its quorum's and those that features declare.
package metrics

import (
	"context"
	"log/slog"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/signqueue"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Metrics holds the values that this controller updates as it works. All others are collected at each scrape.
type Metrics struct {
	issued   *prometheus.CounterVec
	duration prometheus.Histogram
	commit   prometheus.Histogram
	waited   prometheus.Histogram
	busy     prometheus.Counter
	// Mismatch and Verified are the result and the time of the last comparison of states.
	Mismatch, Verified prometheus.Gauge
	// Handshakes counts those with agents, by result.
	Handshakes *prometheus.CounterVec
}

// New returns metrics that are all zero.
func New() *Metrics {
	gauge := func(name, help string) prometheus.Gauge {
		return prometheus.NewGauge(prometheus.GaugeOpts{Name: name, Help: help})
	}
	return &Metrics{
		issued: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "csm_issue_requests_total",
			Help: "Requests for certificates, by result and by the reason of a refusal."}, []string{"result", "reason"}),
		duration: prometheus.NewHistogram(prometheus.HistogramOpts{Name: "csm_issue_duration_seconds",
			Help: "Time from a request to the recorded certificate.", Buckets: prometheus.ExponentialBuckets(0.001, 2, 14)}),
		commit: prometheus.NewHistogram(prometheus.HistogramOpts{Name: "csm_raft_commit_duration_seconds",
			Help:    "Time from proposing a command here to its decision by a majority.",
			Buckets: prometheus.ExponentialBuckets(0.001, 2, 14)}),
		waited: prometheus.NewHistogram(prometheus.HistogramOpts{Name: "csm_signer_wait_seconds",
			Help:    "Time that a request waited for its turn at the signer; nothing is counted without signer.rate_limit.",
			Buckets: prometheus.ExponentialBuckets(0.001, 2, 15)}),
		busy: prometheus.NewCounter(prometheus.CounterOpts{Name: "csm_signer_busy_total",
			Help: "Requests that were told when to come back, because their turn at the signer could not come in time."}),
		Handshakes: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "csm_agent_handshakes_total",
			Help: "TLS handshakes on the agents' port, by result: full, resumed, failed, crowded (sent to another controller after waiting for a turn), no-leader."},
			[]string{"result"}),
		Mismatch: gauge("csm_state_checksum_mismatch",
			"Controllers whose state differed from the leader's when it was last compared; only the leader compares."),
		Verified: gauge("csm_state_checksum_last_verified_timestamp_seconds",
			"When the states of all controllers were last proved equal, by this controller as leader; 0 when it never did."),
	}
}

// ObserveIssue records the result and duration of an issuance request.
func (m *Metrics) ObserveIssue(_, reason string, took time.Duration) {
	result := "issued"
	if reason != "" {
		result = "refused"
	}
	m.issued.WithLabelValues(result, reason).Inc()
	m.duration.Observe(took.Seconds())
}

// ObserveTurn records how long a request waited for the signer, or that it was refused.
func (m *Metrics) ObserveTurn(waited time.Duration, turnedAway bool) {
	if turnedAway {
		m.busy.Inc()
		return
	}
	m.waited.Observe(waited.Seconds())
}

// signerGauges returns the gauges for the length of the signing queue.
func signerGauges(turns *signqueue.Queue) []prometheus.Collector {
	gauge := func(name, help string, of func() float64) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, of)
	}
	return []prometheus.Collector{
		gauge("csm_signer_queue_length", "Requests that wait for their turn at the signer.", func() float64 {
			n, _ := turns.Len()
			return float64(n)
		}),
		gauge("csm_signer_queue_expected", "Requests that were told when to come back and have a place kept.",
			func() float64 { _, n := turns.Len(); return float64(n) }),
	}
}

// timedLog measures how long commands take to be decided.
type timedLog struct {
	state.Log
	took prometheus.Observer
}

// Propose implements state.Log. It does not measure commands that no majority decided (no quorum, outcome unknown).
func (l timedLog) Propose(ctx context.Context, p state.Proposal) (state.Result, error) {
	began := time.Now()
	res, err := l.Log.Propose(ctx, p)
	if !fault.Is(err, fault.Unavailable) && !fault.Is(err, fault.Unknown) {
		l.took.Observe(time.Since(began).Seconds())
	}
	return res, err
}

// Handler serves /metrics, and /livez and /readyz for monitors that have no client certificate.
func (m *Metrics) Handler(api http.Handler, s Sources) http.Handler {
	reg := prometheus.NewRegistry()
	reg.MustRegister(quorumCollector{s.Node}, featureCollector{s}, m.issued, m.duration, m.commit, m.waited,
		m.busy, m.Mismatch, m.Verified, m.Handshakes,
		collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	reg.MustRegister(signerGauges(s.Turns)...)
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(reg, promhttp.HandlerOpts{ErrorLog: slog.NewLogLogger(s.Logger.Handler(), slog.LevelWarn)}))
	mux.Handle("GET /livez", api)
	mux.Handle("GET /readyz", api)
	return mux
}

// Timed returns log, measuring how long its commands take.
func (m *Metrics) Timed(log state.Log) state.Log { return timedLog{log, m.commit} }

// Sources are what a scrape reads.
type Sources struct {
	Node     *consensus.Node
	Turns    *signqueue.Queue
	Keyring  *keyring.Keyring
	Identity *datadir.Identity
	Features []feature.Feature
	Logger   *slog.Logger
}
