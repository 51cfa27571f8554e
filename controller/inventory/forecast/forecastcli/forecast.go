// Package forecastcli is `csm inventory forecast`.
package forecastcli

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Command returns the `csm inventory forecast` command. Without a verb it forecasts renewals.
func Command(a *cli.App) *cobra.Command {
	c := renewals(a, "forecast", "Predict failed renewals, unusual rates and exhausted limits")
	c.Example = "  csm inventory forecast\n  csm inventory forecast anomalies\n  csm inventory forecast capacity"
	c.AddCommand(renewals(a, "renewals", "Show which renewals will fail, and why"), anomalies(a), capacity(a), accuracy(a))
	return c
}

// scopeOf names every tenant that the caller may see, or the one of --tenant or CSM_TENANT.
func scopeOf(s *cli.Session) string {
	if s.Env("CSM_TENANT") != "" {
		return s.TenantName()
	}
	return cli.Given(s, "tenant", s.TenantName(), resource.Tenant("-"))
}

func date(t time.Time) string {
	if t.IsZero() {
		return "unknown"
	}
	return t.UTC().Format(time.DateOnly)
}

func renewals(a *cli.App, use, short string) *cobra.Command {
	var days int
	var all bool
	c := &cobra.Command{Use: use, Short: short, Args: cobra.NoArgs,
		Long: "Rehearses each coming renewal of a node certificate without effect, and adds the node's history. Lists the\n" +
			"renewals that are expected to fail, with reason and remedy. Exits with 10 if there are any.",
		Example: "  csm inventory forecast renewals\n  csm inventory forecast renewals --days 90 --all"}
	c.Flags().IntVar(&days, "days", 30, "how many days to look ahead, 1 to 400")
	c.Flags().BoolVar(&all, "all", false, "also list the renewals that pass")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		if err := s.RefuseZero("days"); err != nil {
			return err
		}
		r, body, err := cli.Get(s, op.GetRenewalForecast(scopeOf(s), op.GetRenewalForecastQuery{Days: days, All: all}))
		if err != nil {
			return err
		}
		text := describeRenewals(r.Renewals) + fmt.Sprintf("Renewals due within %d days: %d. Pass: %d. Fail: %d. At risk: %d.\n",
			days, r.Rehearsed, r.Rehearsed-r.Fails-r.AtRisk, r.Fails, r.AtRisk)
		if err := s.Print(term.View{Object: body, Prose: true, Text: text}); err != nil || r.Fails+r.AtRisk == 0 {
			return err
		}
		return fault.New(fault.Differs, "renewals-at-risk", "%d of %d renewals are expected to fail", r.Fails+r.AtRisk, r.Rehearsed).
			Do("apply the remedies, then run `csm inventory forecast` again")
	})
}

func describeRenewals(all []api.RenewalForecast) string {
	var b strings.Builder
	for _, r := range all {
		fmt.Fprintf(&b, "%-8s %s, store %s: due %s, expires %s\n", r.Verdict, resource.Short(r.Node), resource.Last(r.Name),
			date(r.DueTime), date(r.NotAfter))
		for _, c := range r.Causes {
			fmt.Fprintf(&b, "         reason: %s\n         remedy: %s\n", term.OneLine(c.Message), term.OneLine(c.Remedy))
		}
	}
	return b.String()
}

func anomalies(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "anomalies", Short: "Show unusual rates of issuing, refusals, revocations and logins", Args: cobra.NoArgs,
		Long:    "Lists the anomalies of the last 14 days. Each was also recorded as the security event anomaly.detect.",
		Example: "  csm inventory forecast anomalies"}
	return a.Run(c, func(s *cli.Session, _ []string) error { return cli.PrintGet(s, op.GetRates(scopeOf(s)), anomaliesView) })
}

func anomaliesView(_ *cli.Session, r api.RateReport) term.View {
	switch {
	case r.Learning:
		return term.View{Text: "The detector is still learning. It needs 12 hours of samples.\n"}
	case len(r.Anomalies) == 0:
		return term.View{Text: "No rate was unusual in the last 14 days.\n"}
	}
	t := &term.Table{Columns: []term.Column{{Name: "TIME"}, {Name: "RESOURCE"}, {Name: "SERIES"}, {Name: "IN 5 MIN", Right: true},
		{Name: "USUAL", Right: true}, {Name: "SCORE", Right: true}}}
	for _, x := range r.Anomalies {
		t.Add(x.StartTime.UTC().Format(time.RFC3339), x.Resource, x.Series, fmt.Sprintf("%.0f", x.Count),
			fmt.Sprintf("%.1f", x.Usual), fmt.Sprintf("%.2f", x.Score))
	}
	return term.View{Table: t}
}

func accuracy(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "accuracy", Short: "Compare past forecasts of renewals with what happened", Args: cobra.NoArgs,
		Long: "Scores the renewals of the last 180 days by the warning that stood when each was due. The baseline warns if\n" +
			"the agent is disconnected or the node's last install failed.",
		Example: "  csm inventory forecast accuracy"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintGet(s, op.GetForecastAccuracy(scopeOf(s)), accuracyView)
	})
}

func accuracyView(_ *cli.Session, r api.ForecastAccuracy) term.View {
	t := &term.Table{Columns: []term.Column{{Name: "METHOD"}, {Name: "PRECISION", Right: true}, {Name: "RECALL", Right: true},
		{Name: "WARNING TIME", Right: true}, {Name: "FALSE ALARMS A WEEK", Right: true}}}
	add := func(method string, x api.ForecastScore) {
		t.Add(method, optional("%.0f%%", x.Precision, 100), optional("%.0f%%", x.Recall, 100),
			optional("%.1f days", x.WarningDays, 1), fmt.Sprintf("%.1f", x.FalseAlarmsPerWeek))
	}
	add("forecast", r.Forecast)
	add("baseline", r.Baseline)
	return term.View{Table: t, Note: fmt.Sprintf("Scored renewals of this system: %d. Failed: %d.", r.Renewals, r.Failed)}
}

func optional(format string, v *float64, scale float64) string {
	if v == nil {
		return "-"
	}
	return fmt.Sprintf(format, *v*scale)
}
