package notifycli

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func alerts(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "alerts", Short: "List the open alerts of the system and of the tenant, worst first",
		Args:    cobra.NoArgs,
		Example: "  csm notify alerts\n  csm notify alerts -T - -o wide"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		open, view, err := listBoth(s, op.ListTenantAlerts)
		if err != nil {
			return err
		}
		slices.SortStableFunc(open, func(a, b api.Alert) int { return cmp.Compare(severityOf(b), severityOf(a)) })
		view.Table = &term.Table{Columns: []term.Column{{Name: "SEVERITY"}, {Name: "TYPE"}, {Name: "SINCE"}, {Name: "SUMMARY"},
			{Name: "RESOURCE", Wide: true}, {Name: "NEXT", Wide: true}, {Name: "AFFECTS", Wide: true}}}
		for _, x := range open {
			if x.Silence != "" {
				x.Summary = "(silenced by " + shortName(x.Silence) + ") " + x.Summary
			}
			view.Table.Add(x.Severity, x.Type, s.Ago(x.CreateTime), x.Summary, x.Resource, x.Remedy,
				strings.Join(x.Items, "; "))
		}
		return s.Print(view)
	})
}

func severityOf(a api.Alert) events.Severity {
	severity, _ := events.ParseSeverity(a.Severity) // an unknown one sorts last
	return severity
}
