package metrics

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// quorumCollector asks for the status of the quorum at each scrape.
type quorumCollector struct {
	node interface {
		Status(context.Context) (consensus.Status, error)
		Health() consensus.Health
	}
}

// scrapeTimeout limits the queries of a scrape.
const scrapeTimeout = 5 * time.Second

var (
	hasLeader     = feature.Desc("csm_raft_has_leader", "1 if this controller knows a leader and a majority answers.")
	healthyVoters = feature.Desc("csm_raft_healthy_voters", "Voters that answer this controller.")
	allVoters     = feature.Desc("csm_raft_voters", "Voters that there are.")
	leaderChanges = feature.Desc("csm_raft_leader_changes_total", "Leaders that this controller heard of since it started.")
	appliedIndex  = feature.Desc("csm_state_applied_index", "Raft index that the state of this controller has reached.")
	appliedLag    = feature.Desc("csm_state_applied_lag", "Entries that this controller is behind the leader.")
	stateAge      = feature.Desc("csm_state_age_seconds",
		"How long ago the leader had applied no more than this controller has; absent before the first leader.")
	clockOffset = feature.Desc("csm_clock_offset_seconds", "Clock of another controller minus this one's.", "peer")
	clockAhead  = feature.Desc("csm_state_clock_ahead_seconds",
		"Clock of the state minus this controller's: above 0, an earlier leader dated writes in the future.")
	clockGap = feature.Desc("csm_state_clock_gap", "1 while pruning waits, because the time has jumped or all controllers were off.")
	diskFree = feature.Desc("csm_disk_free_ratio", "Free share of the disk that holds the data folder.")
)

func (q quorumCollector) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{hasLeader, healthyVoters, allVoters, leaderChanges, appliedIndex, appliedLag,
		stateAge, clockOffset, clockAhead, clockGap, diskFree} {
		ch <- d
	}
}

func (q quorumCollector) Collect(ch chan<- prometheus.Metric) {
	ctx, cancel := context.WithTimeout(context.Background(), scrapeTimeout)
	defer cancel()
	h := q.node.Health()
	feature.Gauge(ch, diskFree, h.DiskFree)
	feature.Gauge(ch, appliedIndex, float64(h.Applied))
	feature.Gauge(ch, appliedLag, float64(h.Lag))
	feature.Gauge(ch, clockAhead, max(0, h.ClockAhead.Seconds()))
	feature.Gauge(ch, clockGap, float64(state.Flag(h.ClockGap)))
	ch <- prometheus.MustNewConstMetric(leaderChanges, prometheus.CounterValue, float64(h.LeaderChanges))
	if h.Age != consensus.AgeUnknown {
		feature.Gauge(ch, stateAge, h.Age.Seconds())
	}
	st, err := q.node.Status(ctx)
	if err != nil {
		feature.Gauge(ch, hasLeader, 0)
		return
	}
	healthy, voters, leads := 0.0, 0.0, 0.0
	if st.Quorum {
		leads = 1
	}
	for _, m := range st.Members {
		if m.Voter {
			voters++
		}
		if m.Voter && m.Reachable {
			healthy++
		}
		if m.Name != st.Name && m.Reachable {
			feature.Gauge(ch, clockOffset, m.ClockOffset.Seconds(), m.Name)
		}
	}
	feature.Gauge(ch, hasLeader, leads)
	feature.Gauge(ch, healthyVoters, healthy)
	feature.Gauge(ch, allVoters, voters)
}
