// Package reportcli is `csm report`.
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

// Command returns the `csm report` command.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("report", "Write, schedule and build reports",
		listCommand(a), runCommand(a), filesCommand(a), downloadCommand(a),
		sourcesCommand(a), previewCommand(a), saveCommand(a), deleteCommand(a),
		cli.Group("schedule", "Run reports on a schedule", scheduleSetCommand(a), scheduleListCommand(a), scheduleDeleteCommand(a)))
}

func columns(names ...string) (all []term.Column) {
	for _, name := range names {
		all = append(all, term.Column{Name: name})
	}
	return all
}

func completeReports(a *cli.App) cobra.CompletionFunc {
	return cli.Complete(a, cli.InTenant(op.ListReports))
}

func listCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the built-in and the saved reports", Args: cobra.NoArgs,
		Long: "OPTIONS names the flags of `csm report run` that each report takes.", Example: "  csm report list"}
	header := columns("NAME", "TITLE", "FORMATS", "OPTIONS")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintList(s, op.ListReports(s.TenantName()), header, func(r api.Report) []string {
			return []string{resource.Last(r.Name), r.Title, strings.Join(r.Formats, ","), strings.Join(r.Options, ",")}
		})
	})
}

// deleteIn makes c delete a member of a collection, once the user has confirmed the plan.
func deleteIn(a *cli.App, collection string, request func(name string) op.Request[op.Empty], c *cobra.Command) *cobra.Command {
	c.Use, c.Args = "delete NAME", cobra.ExactArgs(1)
	return a.Run(c, func(s *cli.Session, args []string) error {
		return cli.SayConfirmed(s, request(s.NameIn(collection, args[0])), "deleted %s", args[0])
	})
}
