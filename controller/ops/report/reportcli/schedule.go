package reportcli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func scheduleSetCommand(a *cli.App) *cobra.Command {
	var spec api.ReportScheduleSpec
	var o api.ReportOptions
	c := &cobra.Command{Use: "set NAME", Short: "Create or replace a schedule", Args: cobra.ExactArgs(1),
		Long:    "Each run uses the rights that you have at that time. Without --send, the files are only kept.",
		Example: "  csm report schedule set weekly-expiry --report expiry --every monday --at 07:00 --send security-team"}
	addOptionFlags(c, &o)
	c.Flags().StringVar(&spec.Report, "report", "", "report to run; see csm report list")
	c.Flags().StringVar(&spec.Every, "every", "", "day, month (on the first), or a day of the week such as monday")
	c.Flags().StringVar(&spec.At, "at", "06:00", "time of day in UTC")
	_, _ = c.MarkFlagRequired("report"), c.MarkFlagRequired("every") // both flags exist
	return a.Run(c, func(s *cli.Session, args []string) error {
		spec.Format, spec.Profile, spec.Days, spec.Month = o.Format, o.Profile, o.Days, o.Month
		spec.Filter, spec.Channels = o.Filter, o.Channels
		r := op.SaveReportSchedule(s.NameIn("reportSchedules", args[0]), spec)
		return cli.PrintSend(s, r, func(s *cli.Session, saved api.ReportSchedule) term.View {
			s.Say("saved; the next run is at %s", s.At(saved.NextTime))
			return term.View{}
		})
	})
}

func scheduleListCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the schedules", Args: cobra.NoArgs,
		Long: "PROBLEM says why the last run did not start, or failed.", Example: "  csm report schedule list"}
	header := columns("NAME", "REPORT", "FORMAT", "EVERY", "NEXT", "SENDS TO", "RUNS AS", "PROBLEM")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintList(s, op.ListReportSchedules(s.TenantName()), header, func(c api.ReportSchedule) []string {
			for i, name := range c.Channels {
				c.Channels[i] = cli.Short(name)
			}
			return []string{resource.Last(c.Name), c.Report, c.Format, c.Every + " " + c.At + " UTC", s.Ago(c.NextTime),
				strings.Join(c.Channels, ","), resource.ActorName(c.Actor), c.Problem}
		})
	})
}

func scheduleDeleteCommand(a *cli.App) *cobra.Command {
	return deleteIn(a, "reportSchedules", op.DeleteReportSchedule, &cobra.Command{Short: "Delete a schedule",
		Long: "The files of its runs remain.", Example: "  csm report schedule delete weekly-expiry"})
}
