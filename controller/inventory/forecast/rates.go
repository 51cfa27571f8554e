package forecast

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/forecast/anomaly"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// RateReport shows the watched rates of the last 14 days.
type RateReport struct {
	Learning  bool      `json:"learning" doc:"the detector has read too few samples to raise an alarm"`
	Rates     []Rate    `json:"rates"`
	Anomalies []Anomaly `json:"anomalies" doc:"newest first"`
}

// Rate is one watched series.
type Rate struct {
	Resource string     `json:"resource" example:"tenants/default" doc:"a tenant, or system for all events"`
	Series   string     `json:"series" enum:"issued,refusals,revocations,logins,failed-logins"`
	Total    float64    `json:"total" doc:"events in the last 14 days"`
	Hours    []RateHour `json:"hours" doc:"hours without a measurement are left out"`
}

// RateHour is the number of events in one hour.
type RateHour struct {
	StartTime time.Time `json:"startTime"`
	Count     float64   `json:"count"`
	Unusual   bool      `json:"unusual,omitempty"`
}

// Anomaly is a sample that raised a security event.
type Anomaly struct {
	Resource  string    `json:"resource" example:"tenants/default"`
	Series    string    `json:"series" example:"revocations"`
	StartTime time.Time `json:"startTime"`
	Count     float64   `json:"count" doc:"events in the five minutes from startTime"`
	Usual     float64   `json:"usual" doc:"mean of the series' earlier samples"`
	Score     float64   `json:"score" doc:"from 0.5 to 1"`
}

type sample struct {
	start        time.Time
	value, score float64
}

func scanSample(r state.Scanner) (s sample, err error) {
	err = r.Scan(state.Millis(&s.start), &s.value, &s.score)
	return s, err
}

// readRate returns a series with its zeros and without its gaps, oldest first.
func (f *Forecaster) readRate(ctx context.Context, k seriesKey, since time.Time) ([]sample, error) {
	return state.Select(ctx, f.Store, scanSample, `SELECT i.start_ms, coalesce(s.value, 0), coalesce(s.score, 0)
		FROM forecast_intervals i LEFT JOIN forecast_samples s ON s.resource = ? AND s.series = ? AND s.start_ms = i.start_ms
		WHERE i.start_ms >= ? ORDER BY i.start_ms`, k.resource, k.series, since.UnixMilli())
}

// storedRates lists the rates that have samples, sorted.
func storedRates(ctx context.Context, q state.Querier) ([]seriesKey, error) {
	keys, err := state.Collect(ctx, q, func(r state.Scanner) (k seriesKey, err error) {
		err = r.Scan(&k.resource, &k.series)
		return k, err
	}, `SELECT DISTINCT resource, series FROM forecast_samples ORDER BY resource, series`)
	return slices.DeleteFunc(keys, func(k seriesKey) bool { return !slices.Contains(rateSeries, k.series) }), err
}

// Rates returns the rates in a scope that had any event, and their anomalies.
func (f *Forecaster) Rates(ctx context.Context, in Scope) (RateReport, error) {
	report := RateReport{Rates: []Rate{}, Anomalies: []Anomaly{}}
	keys, err := state.Read(ctx, f.Store, func(ctx context.Context, q state.Querier) ([]seriesKey, error) {
		err := q.QueryRowContext(ctx, `SELECT count(*) < ? FROM forecast_intervals`, anomaly.WarmUp).Scan(&report.Learning)
		if err != nil {
			return nil, err
		}
		return storedRates(ctx, q)
	})
	if err != nil {
		return report, err
	}
	for _, k := range slices.DeleteFunc(keys, func(k seriesKey) bool { return !in(k.resource) }) {
		samples, err := f.readRate(ctx, k, time.Time{})
		if err != nil {
			return report, err
		}
		rate := Rate{Resource: k.resource, Series: k.series}
		for i, s := range samples {
			if start := s.start.Truncate(time.Hour); i == 0 || !start.Equal(rate.Hours[len(rate.Hours)-1].StartTime) {
				rate.Hours = append(rate.Hours, RateHour{StartTime: start})
			}
			hour := &rate.Hours[len(rate.Hours)-1]
			if s.score > 0 {
				hour.Unusual = true
				report.Anomalies = append(report.Anomalies, Anomaly{Resource: k.resource, Series: k.series, StartTime: s.start,
					Count: s.value, Usual: rate.Total / float64(max(i, 1)), Score: s.score})
			}
			hour.Count += s.value
			rate.Total += s.value
		}
		report.Rates = append(report.Rates, rate)
	}
	slices.SortStableFunc(report.Anomalies, func(a, b Anomaly) int { return b.StartTime.Compare(a.StartTime) })
	return report, nil
}
