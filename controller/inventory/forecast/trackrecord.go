package forecast

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// Horizon is how far ahead the leader forecasts renewals.
	Horizon = 30 * day
	// outcomesKept is how long a scored forecast is kept.
	outcomesKept = 180 * day
	// forecastsPerCommand keeps a command below its size limit.
	forecastsPerCommand = 300
)

// Track stores the current forecasts, and has those scored whose renewal has ended. The leader calls it. It proposes
// nothing if nothing has changed.
func (f *Forecaster) Track(ctx context.Context) error {
	renewals, err := f.Renewals(ctx, Everything, Horizon)
	if err != nil {
		return err
	}
	stored, err := f.openForecasts(ctx)
	if err != nil {
		return err
	}
	now := f.Clock.Now()
	var changed []*clusterv1.RenewalForecast
	current := 0
	for _, r := range renewals {
		next := &clusterv1.RenewalForecast{Store: r.Name, DueMs: r.DueTime.UnixMilli(), Warned: r.warns,
			BaselineWarned: r.BaselineWarns}
		old := stored[r.Name]
		same := old.GetDueMs() == next.DueMs
		if same && now.Before(r.DueTime.Add(grace)) {
			current++
		}
		if r.DueTime.After(now) && (!same || old.Warned != next.Warned || old.BaselineWarned != next.BaselineWarned) {
			changed = append(changed, next)
		}
	}
	batches := slices.Collect(slices.Chunk(changed, forecastsPerCommand))
	if len(batches) == 0 && current < len(stored) { // a renewal has ended
		batches = append(batches, nil)
	}
	for _, batch := range batches {
		_, err := f.Log.Propose(ctx, state.Proposal{Command: &clusterv1.RecordForecasts{Forecasts: batch}, Actor: "system"})
		if err != nil {
			return err
		}
	}
	return nil
}

// openForecasts returns the stored forecasts of renewals that have not ended, by store.
func (f *Forecaster) openForecasts(ctx context.Context) (map[string]*clusterv1.RenewalForecast, error) {
	scan := func(r state.Scanner) (*clusterv1.RenewalForecast, error) {
		x := &clusterv1.RenewalForecast{}
		return x, r.Scan(&x.Store, &x.DueMs, &x.Warned, &x.BaselineWarned)
	}
	all, err := state.Select(ctx, f.Store, scan, `SELECT store, due_ms, warned_ms > 0, baseline_ms > 0 FROM forecast_renewals
		WHERE failed IS NULL`)
	byStore := map[string]*clusterv1.RenewalForecast{}
	for _, x := range all {
		byStore[x.Store] = x
	}
	return byStore, err
}

// scoreForecasts ends the forecasts of stores that were renewed, or whose grace period has passed.
func scoreForecasts(a *state.Apply) error {
	// A store that was removed, or renewed before it was due, says nothing about its forecast.
	if _, err := a.Exec(`DELETE FROM forecast_renewals AS f WHERE failed IS NULL AND NOT EXISTS (
		SELECT 1 FROM stores s JOIN nodes n ON n.name = s.node JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation
		WHERE s.name = f.store AND `+managedSQL+` AND (s.renew_at_ms = f.due_ms OR f.due_ms <= ?))`,
		a.Now.UnixMilli()); err != nil {
		return err
	}
	_, err := a.Exec(`UPDATE forecast_renewals AS f SET failed = s.not_after_ms <= f.not_after_ms FROM stores s
		WHERE f.failed IS NULL AND s.name = f.store AND (s.renew_at_ms <> f.due_ms OR f.due_ms <= ?)`,
		a.Now.Add(-grace).UnixMilli())
	return err
}

func applyForecasts(a *state.Apply, c *clusterv1.RecordForecasts) (*clusterv1.Empty, error) {
	a.Routine()
	if err := scoreForecasts(a); err != nil {
		return nil, err
	}
	for _, x := range c.Forecasts {
		// A forecast cannot change once its renewal is due: that would be hindsight.
		if _, err := a.Exec(`INSERT INTO forecast_renewals SELECT name, ?2, not_after_ms, ?3 * ?5, ?4 * ?5, NULL FROM stores
			WHERE name = ?1 AND renew_at_ms = ?2 AND ?2 > ?5
			ON CONFLICT DO UPDATE SET warned_ms = iif(?3 AND warned_ms, warned_ms, excluded.warned_ms),
				baseline_ms = iif(?4 AND baseline_ms, baseline_ms, excluded.baseline_ms)`,
			x.Store, x.DueMs, state.Flag(x.Warned), state.Flag(x.BaselineWarned), a.Now.UnixMilli()); err != nil {
			return nil, err
		}
	}
	_, err := a.Exec(`DELETE FROM forecast_renewals WHERE due_ms < ?`, a.SteadyNow().Add(-outcomesKept).UnixMilli())
	return &clusterv1.Empty{}, err
}

// Warnings counts the stored warnings of each cluster.
func (f *Forecaster) Warnings(ctx context.Context) (map[string]int, error) {
	open, err := f.openForecasts(ctx)
	byCluster := map[string]int{}
	for store, x := range open {
		if x.Warned {
			byCluster[resource.Parent(resource.Parent(store))]++
		}
	}
	return byCluster, err
}

var renewalAtRisk = health.Define(health.Kind{Type: "renewal-at-risk", Scope: health.Cluster,
	Severity: health.Warning, Check: health.CheckControllers,
	Doc: "Renewals of the next 30 days are expected to fail."})

// Conditions reports the clusters with renewals that are expected to fail.
func (f *Forecaster) Conditions(ctx context.Context) (all []health.Condition, err error) {
	warnings, err := f.Warnings(ctx)
	for _, cluster := range slices.Sorted(maps.Keys(warnings)) {
		c := renewalAtRisk.On(cluster, "renewals of the next 30 days are expected to fail: %d", warnings[cluster]).
			Fix("{} shows the reasons and remedies", "csm inventory forecast")
		c.Affected = warnings[cluster]
		all = append(all, c)
	}
	return all, err
}

// ForecastAccuracy compares the forecasts of this system with what happened.
type ForecastAccuracy struct {
	Renewals int           `json:"renewals" doc:"renewals of the last 180 days that had a forecast and have ended"`
	Failed   int           `json:"failed" doc:"those that had not succeeded a day after they were due"`
	Forecast ForecastScore `json:"forecast"`
	Baseline ForecastScore `json:"baseline" doc:"warns if the agent is disconnected or the node's last install failed"`
}

// ForecastScore rates the warnings of one method.
type ForecastScore struct {
	Precision          *float64 `json:"precision,omitempty" doc:"share of warnings that came true; absent without a warning"`
	Recall             *float64 `json:"recall,omitempty" doc:"share of failures that had a warning; absent without a failure"`
	WarningDays        *float64 `json:"warningDays,omitempty" doc:"median time from a true warning to the due time"`
	FalseAlarms        int      `json:"falseAlarms"`
	FalseAlarmsPerWeek float64  `json:"falseAlarmsPerWeek"`
}

// Outcome is a renewal that has ended. Warned is when its warning began, or zero.
type Outcome struct {
	Due, Warned time.Time
	Failed      bool
}

// Score rates warnings that were given over a period, which counts as at least a week. It is pure.
func Score(outcomes []Outcome, period time.Duration) (s ForecastScore) {
	var leads []float64
	failed := 0
	for _, o := range outcomes {
		if o.Failed {
			failed++
		}
		if warned := !o.Warned.IsZero(); warned && o.Failed {
			leads = append(leads, o.Due.Sub(o.Warned).Hours()/24)
		} else if warned {
			s.FalseAlarms++
		}
	}
	if warnings := len(leads) + s.FalseAlarms; warnings > 0 {
		s.Precision = new(float64(len(leads)) / float64(warnings))
	}
	if failed > 0 {
		s.Recall = new(float64(len(leads)) / float64(failed))
	}
	if slices.Sort(leads); len(leads) > 0 {
		s.WarningDays = new((leads[(len(leads)-1)/2] + leads[len(leads)/2]) / 2)
	}
	s.FalseAlarmsPerWeek = float64(s.FalseAlarms) / max(1, period.Hours()/(7*24))
	return s
}

// Accuracy scores the ended renewals in a scope by the warnings that stood when they were due.
func (f *Forecaster) Accuracy(ctx context.Context, in Scope) (a ForecastAccuracy, err error) {
	type row struct {
		store                 string
		due, warned, baseline int64
		failed                bool
	}
	scan := func(r state.Scanner) (x row, err error) {
		err = r.Scan(&x.store, &x.due, &x.warned, &x.baseline, &x.failed)
		return x, err
	}
	rows, err := state.Select(ctx, f.Store, scan, `SELECT store, due_ms, warned_ms, baseline_ms, failed FROM forecast_renewals
		WHERE failed IS NOT NULL ORDER BY due_ms`)
	if rows = slices.DeleteFunc(rows, func(x row) bool { return !in(x.store) }); len(rows) == 0 {
		return a, err
	}
	var own, baseline []Outcome
	for _, x := range rows {
		own = append(own, Outcome{state.Time(x.due), state.Time(x.warned), x.failed})
		baseline = append(baseline, Outcome{state.Time(x.due), state.Time(x.baseline), x.failed})
		if x.failed {
			a.Failed++
		}
	}
	period := f.Clock.Since(own[0].Due)
	a.Renewals, a.Forecast, a.Baseline = len(rows), Score(own, period), Score(baseline, period)
	return a, nil
}
