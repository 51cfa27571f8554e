package forecastcli

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func capacity(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "capacity", Short: "Show when disks, quotas and the signer reach their limits", Args: cobra.NoArgs,
		Long:    "Continues the trend of the last 14 days, with a 90 % interval. Also shows the busiest day for renewals.",
		Example: "  csm inventory forecast capacity"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintGet(s, op.GetCapacityForecast(scopeOf(s)), capacityView)
	})
}

func capacityView(_ *cli.Session, r api.CapacityForecast) term.View {
	t := &term.Table{Columns: []term.Column{{Name: "RESOURCE"}, {Name: "SERIES"}, {Name: "NOW", Right: true},
		{Name: "LIMIT", Right: true}, {Name: "UNIT"}, {Name: "REACHED"}, {Name: "90% INTERVAL"}}}
	for _, l := range r.Limits {
		bound := "-"
		if l.Limit > 0 {
			bound = number(l.Limit)
		}
		reached, interval := outlook(l)
		t.Add(l.Resource, l.Series, number(l.Value), bound, l.Unit, reached, interval)
	}
	return term.View{Table: t, Note: describePeak(r.Renewals)}
}

func number(v float64) string { return strconv.FormatFloat(math.Round(v*100)/100, 'f', -1, 64) }

func outlook(l api.LimitForecast) (reached, interval string) {
	orLater := func(t time.Time) string {
		if t.IsZero() {
			return "over a year"
		}
		return date(t)
	}
	switch {
	case l.Limit == 0:
		return "no limit", "-"
	case l.Value >= l.Limit:
		return "now", "-"
	case l.Learning:
		return "needs 4 days of samples", "-"
	case l.EarliestTime.IsZero():
		return "over a year", "-"
	}
	return orLater(l.ExpectedTime), date(l.EarliestTime) + " to " + orLater(l.LatestTime)
}

func describePeak(days []api.DayEstimate) string {
	if !slices.ContainsFunc(days, func(d api.DayEstimate) bool { return d.Expected > 0 }) {
		return fmt.Sprintf("No renewal is due within %d days.", len(days))
	}
	peak := slices.MaxFunc(days, func(a, b api.DayEstimate) int { return cmp.Compare(a.Expected, b.Expected) })
	return fmt.Sprintf("Renewals peak on %s: %.0f (90%% interval: %.0f to %.0f).", date(peak.StartTime), peak.Expected, peak.Low, peak.High)
}
