package servicelevel

import (
	"context"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// Levels measures and reads service levels.
type Levels struct {
	Store *state.Store
	Log   state.Log
	Clock clockwork.Clock
}

// Figures are the sums of one month.
type Figures struct {
	// Cluster is a full name, or empty for the controllers.
	Cluster string
	// Measured and Unavailable are in milliseconds, summed over all stores. A time.Duration would overflow at 3,500
	// stores.
	Measured, Unavailable    int64
	Renewals, FailedRenewals int
	// RenewalTime is the sum over all Renewals.
	RenewalTime, LongestRenewal time.Duration
}

// Add returns the sum of two Figures.
func (f Figures) Add(g Figures) Figures {
	return Figures{f.Cluster, f.Measured + g.Measured, f.Unavailable + g.Unavailable, f.Renewals + g.Renewals,
		f.FailedRenewals + g.FailedRenewals, f.RenewalTime + g.RenewalTime, max(f.LongestRenewal, g.LongestRenewal)}
}

// Availability returns the available share of the measured time, from 0 to 1. It is false if nothing was measured.
func (f Figures) Availability() (float64, bool) {
	return 1 - float64(f.Unavailable)/float64(max(f.Measured, 1)), f.Measured > 0
}

// MeanRenewal returns the mean time from a renewal's claim to its proof.
func (f Figures) MeanRenewal() time.Duration {
	return f.RenewalTime / time.Duration(max(f.Renewals, 1))
}

// Measure proposes a measurement if one is due. The leader calls it every few seconds.
func (l Levels) Measure(ctx context.Context) error {
	last, err := state.Read(ctx, l.Store, lastMeasured)
	if err != nil || l.Store.SteadyTime(l.Clock.Now()).Sub(last) < interval {
		return err
	}
	_, err = l.Log.Propose(ctx, state.Proposal{Command: &clusterv1.MeasureServiceLevels{}, Actor: "system"})
	return err
}

func lastMeasured(ctx context.Context, q state.Querier) (time.Time, error) {
	var ms int64
	err := q.QueryRowContext(ctx, `SELECT coalesce(max(time_ms), 0) FROM service_level_cursor`).Scan(&ms)
	return state.Time(ms), err
}

// Month returns the figures of a month in MonthLayout, sorted by cluster.
func (l Levels) Month(ctx context.Context, month string) ([]Figures, error) {
	scan := func(r state.Scanner) (f Figures, err error) {
		var took, longest int64
		err = r.Scan(&f.Cluster, &f.Measured, &f.Unavailable, &f.Renewals, &f.FailedRenewals, &took, &longest)
		f.RenewalTime, f.LongestRenewal = time.Duration(took)*time.Millisecond, time.Duration(longest)*time.Millisecond
		return f, err
	}
	return state.Select(ctx, l.Store, scan, `SELECT cluster, measured_ms, unavailable_ms, renewals, failed_renewals, renewal_ms,
		longest_renewal_ms FROM service_levels WHERE month = ? ORDER BY cluster`, month)
}

// Months returns the months that have figures, newest first.
func (l Levels) Months(ctx context.Context) ([]string, error) {
	return state.Select(ctx, l.Store, state.Text, `SELECT month FROM service_levels WHERE cluster = '' ORDER BY month DESC`)
}
