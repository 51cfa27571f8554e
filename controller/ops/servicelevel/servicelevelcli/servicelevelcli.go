// Package servicelevelcli is `csm system service-level`.
package servicelevelcli

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

const defaultObjective = "99.9"

// Command returns the `csm system service-level` command.
func Command(a *cli.App) *cobra.Command {
	var month, objective string
	c := &cobra.Command{Use: "service-level", Short: "Show a month's availability, error budget and time to renew", Args: cobra.NoArgs,
		Long:    "Shows the controllers, and each tenant and cluster that you may see. With --tenant, it shows only that tenant.",
		Example: "  csm system service-level\n  csm system service-level --month 2026-11 --objective 99.99"}
	c.Flags().StringVar(&month, "month", "", "month in UTC, such as 2026-11 (default: the current one)")
	c.Flags().StringVar(&objective, "objective", defaultObjective, "availability in percent that the error budget refers to")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		tenant := "tenants/-"
		if s.Cmd.Flags().Changed("tenant") {
			tenant = s.TenantName()
		}
		percent, err := strconv.ParseFloat(cmp.Or(strings.TrimSuffix(objective, "%"), defaultObjective), 64)
		if err != nil || percent == 0 {
			return fault.New(fault.Invalid, "bad-request", "--objective %.40q is not an availability in percent", objective).
				Do("write it like 99.9")
		}
		report, raw, err := cli.Get(s, op.GetServiceLevels(tenant, op.GetServiceLevelsQuery{Month: month, Objective: percent}))
		if err != nil {
			return err
		}
		if report.ControlPlane.Availability == nil {
			s.Say("nothing was measured in %s", report.Month)
		}
		return s.Print(term.View{Object: raw,
			Table: table(slices.Concat([]api.ServiceLevel{report.ControlPlane}, report.Tenants, report.Clusters))})
	})
}

func table(all []api.ServiceLevel) *term.Table {
	t := &term.Table{Columns: []term.Column{{Name: "NAME"}, {Name: "AVAILABILITY", Right: true}, {Name: "BUDGET LEFT", Right: true},
		{Name: "RENEWALS", Right: true}, {Name: "FAILED", Right: true}, {Name: "MEAN", Right: true}, {Name: "LONGEST", Right: true}}}
	for _, l := range all {
		t.Add(l.Name, percent(l.Availability, 3), percent(l.ErrorBudgetLeft, 0), strconv.Itoa(l.Renewals), strconv.Itoa(l.FailedRenewals),
			seconds(l.MeanRenewalSeconds), seconds(l.LongestRenewalSeconds))
	}
	return t
}

// percent rounds down, so that an outage never shows as 100 %.
func percent(v *float64, decimals int) string {
	if v == nil {
		return "-"
	}
	scale := math.Pow10(decimals)
	return fmt.Sprintf("%.*f%%", decimals, math.Floor(*v*scale)/scale)
}

func seconds(v float64) string {
	if v == 0 {
		return "-"
	}
	return time.Duration(v * float64(time.Second)).Round(100 * time.Millisecond).String()
}
