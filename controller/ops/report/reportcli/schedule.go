package reportcli

import (
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
)

type scheduleSpec struct {
	Report string `json:"report"`
	Every  string `json:"every"`
	At     string `json:"at,omitempty"`
	options
}

type schedule struct {
	scheduleSpec
	Name, Actor, Problem string
	NextTime             time.Time
}

func scheduleSetCommand(a *cli.App) *cobra.Command {
	var spec scheduleSpec
	c := &cobra.Command{Use: "set NAME", Short: "Create or replace a schedule", Args: cobra.ExactArgs(1),
		Long:    "Each run uses the rights that you have at that time. Without --send, the files are only kept.",
		Example: "  csm report schedule set weekly-expiry --report expiry --every monday --at 07:00 --send security-team"}
	spec.addFlags(c)
	c.Flags().StringVar(&spec.Report, "report", "", "report to run; see csm report list")
	c.Flags().StringVar(&spec.Every, "every", "", "day, month (on the first), or a day of the week such as monday")
	c.Flags().StringVar(&spec.At, "at", "06:00", "time of day in UTC")
	_, _ = c.MarkFlagRequired("report"), c.MarkFlagRequired("every") // both flags exist
	return a.Run(c, func(s *cli.Session, args []string) error {
		answer, err := s.Post(nameIn(s, "reportSchedules", args[0])+":set", spec)
		if err != nil || s.DryRun {
			return err
		}
		var saved schedule
		if err := cli.Decode(answer.Body, &saved); err != nil {
			return err
		}
		return printChange(s, answer.Body, "saved; the next run is at %s", s.At(saved.NextTime))
	})
}

func scheduleListCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the schedules", Args: cobra.NoArgs,
		Long: "PROBLEM says why the last run did not start, or failed.", Example: "  csm report schedule list"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		t := newTable("NAME", "REPORT", "FORMAT", "EVERY", "NEXT", "SENDS TO", "RUNS AS", "PROBLEM")
		return printList(s, "reportSchedules", t, func(c schedule) (string, []string) {
			for i, name := range c.Channels {
				c.Channels[i] = cli.Short(name)
			}
			return c.Name, []string{c.Report, c.Format, c.Every + " " + c.At + " UTC", s.Ago(c.NextTime), strings.Join(c.Channels, ","),
				cli.ActorName(c.Actor), c.Problem}
		})
	})
}

func scheduleDeleteCommand(a *cli.App) *cobra.Command {
	return deleteIn(a, "reportSchedules", &cobra.Command{Short: "Delete a schedule", Long: "The files of its runs remain.",
		Example: "  csm report schedule delete weekly-expiry"})
}
