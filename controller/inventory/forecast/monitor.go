package forecast

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sort"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/tenant"
	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/inventory/forecast/anomaly"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/partial"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// Interval is the time that one sample covers.
	Interval    = 5 * time.Minute
	samplesKept = anomaly.History * Interval
	// commitDelay lets the commands of an interval commit before its events are counted.
	commitDelay = 30 * time.Second
	// minChange is the smallest number of events that can be unusual.
	minChange = 10
	// maxRates and maxGauges keep a command below its size limit, and bound the memory of the detectors.
	maxRates, maxGauges = 600, 400
)

// The series of rates. Each counts audit events.
const (
	issued       = "issued"
	refusals     = "refusals"
	revocations  = "revocations"
	logins       = "logins"
	failedLogins = "failed-logins"
)

var rateSeries = []string{issued, refusals, revocations, logins, failedLogins}

type seriesKey struct{ resource, series string }

// compare sorts the system's series before those of tenants.
func (k seriesKey) compare(o seriesKey) int {
	return cmp.Or(cmp.Compare(k.resource, o.resource), cmp.Compare(k.series, o.series))
}

// classify returns the series that counts an event, if any, and how often it counts.
func classify(e events.Event) (series string, n int) {
	n = max(e.Count, 1)
	switch {
	case e.Type == "login.fail":
		return failedLogins, n
	case e.Result == events.Denied, e.Result == events.Refused:
		return refusals, n
	case e.Result != events.OK:
		return "", 0
	case e.Type == "login.succeed":
		return logins, n
	case e.Type == "certificate.issue":
		return issued, n
	case e.Type == "certificate.revoke":
		return revocations, max(n, len(e.Touched))
	}
	return "", 0
}

// Monitor samples the rates on the leader. Its detectors are only a cache: it rebuilds them from the stored samples
// whenever it did not record the last interval itself.
type Monitor struct {
	*Forecaster
	detectors map[seriesKey]*anomaly.Detector
	// recorded is the last interval that the detectors have read.
	recorded time.Time
	// lastRun is the time of the last Sample. Since runningSince, there was one in each interval.
	lastRun, runningSince time.Time
}

// Sample records the next interval if it has ended.
func (m *Monitor) Sample(ctx context.Context) error {
	if m.Clock.Since(m.lastRun) > Interval {
		m.runningSince = m.Clock.Now()
	}
	m.lastRun = m.Clock.Now()
	last, err := state.Read(ctx, m.Store, lastInterval)
	if err != nil {
		return err
	}
	start, err := m.nextInterval(ctx, last)
	if err != nil || !start.After(last) {
		return err
	}
	counts, err := m.countEvents(ctx, start)
	if err != nil {
		return err
	}
	tenants, err := tenant.New(m.Store, m.Log, m.Clock).List(ctx)
	if err != nil {
		return err
	}
	tenants = slices.DeleteFunc(tenants, func(t tenant.Tenant) bool { return t.State == tenant.Deleted })
	if m.detectors == nil || !m.recorded.Equal(last) {
		m.detectors = map[seriesKey]*anomaly.Detector{}
	}
	m.recorded = start // if this run fails, the next one sees a difference and rebuilds
	if err := m.addDetectors(ctx, counts, tenants); err != nil {
		m.detectors = nil
		return err
	}
	samples := m.score(counts)
	// The last sample of a day is taken before midnight, when daily quotas start again.
	if start.Sub(start.Truncate(time.Hour)) == time.Hour-2*Interval {
		gauges, err := m.readGauges(ctx, tenants, Everything)
		if err != nil {
			m.Logger.Warn("failed to sample disks and quotas; the trends will have a gap", "error", err)
		}
		for _, g := range gauges[:min(len(gauges), maxGauges)] {
			samples = append(samples, &clusterv1.RateSample{Resource: g.resource, Series: g.series, Value: g.value})
		}
	}
	_, err = m.Log.Propose(ctx, state.Proposal{Actor: "system",
		Command: &clusterv1.RecordRates{StartMs: start.UnixMilli(), Samples: samples}})
	return err
}

func lastInterval(ctx context.Context, q state.Querier) (time.Time, error) {
	var ms int64
	err := q.QueryRowContext(ctx, `SELECT coalesce(max(start_ms), 0) FROM forecast_intervals`).Scan(&ms)
	return state.Time(ms), err
}

// nextInterval returns the newest interval that has ended, or an older one with events that were not counted. Intervals
// that passed without a leader thus become gaps, and no event is lost. It returns last if there is nothing to record.
func (m *Monitor) nextInterval(ctx context.Context, last time.Time) (time.Time, error) {
	newest := m.Clock.Now().Add(-commitDelay - Interval).Truncate(Interval)
	if last.IsZero() || !newest.After(last.Add(Interval)) {
		return newest, nil
	}
	oldest := later(last.Add(Interval), newest.Add(-samplesKept))
	intervals := int(newest.Sub(oldest)/Interval) + 1
	var err error
	empty := sort.Search(intervals, func(i int) (found bool) {
		if err == nil {
			err = m.eachEvent(ctx, oldest, oldest.Add(time.Duration(i+1)*Interval), 1, func(events.Event) bool {
				found = true
				return false
			})
		}
		return found
	})
	switch {
	case empty < intervals:
		return oldest.Add(time.Duration(empty) * Interval), err
	case m.runningSince.After(newest): // it may be empty only because no controller could write
		return last, err
	}
	return newest, err
}

// eachEvent passes the events with from <= time < to to more, until it returns false. It searches the whole log,
// because events leave the state within minutes if the ledger is on Cassandra.
func (m *Monitor) eachEvent(ctx context.Context, from, to time.Time, pageSize int, more func(events.Event) bool) error {
	log := audit.Log{Store: m.Store, Archive: m.Archive}
	ctx = partial.Allow(ctx) // otherwise one segment that opens only in other regions would stop all sampling
	for query := (audit.Query{Filter: events.Filter{From: from, To: to}, Limit: pageSize}); ; {
		page, token, err := log.Search(ctx, query)
		for _, e := range page {
			if !more(e) {
				return nil
			}
		}
		if query.Token = token; err != nil || token == "" {
			return err
		}
	}
}

// countEvents counts the events of an interval for the system and for each tenant.
func (m *Monitor) countEvents(ctx context.Context, start time.Time) (map[seriesKey]float64, error) {
	counts := map[seriesKey]float64{}
	err := m.eachEvent(ctx, start, start.Add(Interval), 1000, func(e events.Event) bool {
		if series, n := classify(e); n > 0 {
			counts[seriesKey{system, series}] += float64(n)
			if e.Tenant != "" {
				counts[seriesKey{resource.Tenant(e.Tenant), series}] += float64(n)
			}
		}
		return true
	})
	return counts, err
}

// addDetectors gives a detector to each series that has events now or had some before, and lets it read its history.
// Only existing tenants get one, because a refused request may name any tenant.
func (m *Monitor) addDetectors(ctx context.Context, counts map[seriesKey]float64, tenants []tenant.Tenant) error {
	created := map[string]time.Time{system: {}}
	for _, t := range tenants {
		created[t.Name()] = t.CreateTime
	}
	maps.DeleteFunc(m.detectors, func(k seriesKey, _ *anomaly.Detector) bool {
		_, exists := created[k.resource]
		return !exists
	})
	keys := slices.SortedFunc(maps.Keys(counts), seriesKey.compare)
	if len(m.detectors) == 0 {
		stored, err := state.Read(ctx, m.Store, storedRates)
		if err != nil {
			return err
		}
		keys = append(stored, keys...)
	}
	for _, k := range keys {
		since, exists := created[k.resource]
		if !exists || m.detectors[k] != nil || len(m.detectors) >= maxRates && k.resource != system {
			continue
		}
		history, err := m.readRate(ctx, k, since.Truncate(Interval))
		if err != nil {
			return err
		}
		m.detectors[k] = anomaly.New(minChange)
		for _, s := range history {
			m.detectors[k].Score(s.value)
		}
	}
	return nil
}

// score returns the samples to store. An anomaly of a tenant is not reported again for the whole system.
func (m *Monitor) score(counts map[seriesKey]float64) (samples []*clusterv1.RateSample) {
	reported := map[string]bool{}
	for _, k := range slices.Backward(slices.SortedFunc(maps.Keys(m.detectors), seriesKey.compare)) {
		s := &clusterv1.RateSample{Resource: k.resource, Series: k.series, Value: counts[k]}
		if score := m.detectors[k].Score(s.Value); score >= anomaly.Threshold && (k.resource != system || !reported[k.series]) {
			s.Score, reported[k.series] = score, true
		}
		if s.Value > 0 || s.Score > 0 {
			samples = append(samples, s)
		}
	}
	return samples
}
