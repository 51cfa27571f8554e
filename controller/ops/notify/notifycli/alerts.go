package notifycli

import (
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
)

type alert struct {
	Type, Resource, Summary, Remedy string
	Severity                        events.Severity
	Items                           []string
	CreateTime                      time.Time
}

func alerts(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "alerts", Short: "List the open alerts of the system and of the tenant, worst first",
		Args:    cobra.NoArgs,
		Example: "  csm notify alerts\n  csm notify alerts -T - -o wide"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		open, view, err := listBoth[alert](s, "alerts")
		if err != nil {
			return err
		}
		slices.SortStableFunc(open, func(a, b alert) int { return int(b.Severity) - int(a.Severity) })
		view.Table = &ui.Table{Columns: []ui.Column{{Name: "SEVERITY"}, {Name: "TYPE"}, {Name: "SINCE"}, {Name: "SUMMARY"},
			{Name: "RESOURCE", Wide: true}, {Name: "NEXT", Wide: true}, {Name: "CERTIFICATES", Wide: true}}}
		for _, x := range open {
			view.Table.Add(x.Severity.String(), x.Type, s.Ago(x.CreateTime), x.Summary, x.Resource, x.Remedy,
				strings.Join(x.Items, "; "))
		}
		return s.Print(view)
	})
}
