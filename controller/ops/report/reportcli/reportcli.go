// Package reportcli is `csm report`.
package reportcli

import (
	"encoding/json"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Command returns the `csm report` command.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("report", "Write, schedule and build reports",
		listCommand(a), runCommand(a), filesCommand(a), downloadCommand(a),
		sourcesCommand(a), previewCommand(a), saveCommand(a), deleteCommand(a),
		cli.Group("schedule", "Run reports on a schedule", scheduleSetCommand(a), scheduleListCommand(a), scheduleDeleteCommand(a)))
}

// nameIn returns a full name, given a full name or an ID in one of the tenant's collections.
func nameIn(s *cli.Session, collection, arg string) string {
	if strings.HasPrefix(arg, "tenants/") {
		return arg
	}
	return s.TenantName() + "/" + collection + "/" + arg
}

func newTable(columns ...string) *ui.Table {
	t := &ui.Table{}
	for _, name := range columns {
		t.Columns = append(t.Columns, ui.Column{Name: name})
	}
	return t
}

// printList prints a collection of the tenant with one row for each item.
func printList[T any](s *cli.Session, collection string, t *ui.Table, row func(T) (name string, cells []string)) error {
	items, raws, doc, err := cli.List[T](s, s.TenantName()+"/"+collection, url.Values{}, 0)
	if err != nil {
		return err
	}
	view := ui.View{Object: doc, Items: raws, Table: t}
	for _, item := range items {
		name, cells := row(item)
		t.Add(append([]string{resource.Last(name)}, cells...)...)
	}
	return s.Print(view)
}

// printChange says what was done, and prints the response in the formats for programs.
func printChange(s *cli.Session, body json.RawMessage, format string, args ...any) error {
	s.Say(format, args...)
	return s.Print(ui.View{Object: body})
}

func completeReports(a *cli.App) cobra.CompletionFunc {
	return a.CompleteWith(func(cmd *cobra.Command) []string {
		return a.Offered(cmd, func(s *cli.Session) string { return s.TenantName() + "/reports" }, resource.Last)
	})
}

func listCommand(a *cli.App) *cobra.Command {
	type report struct {
		Name, Title      string
		Formats, Options []string
	}
	c := &cobra.Command{Use: "list", Short: "List the built-in and the saved reports", Args: cobra.NoArgs,
		Long: "OPTIONS names the flags of `csm report run` that each report takes.", Example: "  csm report list"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return printList(s, "reports", newTable("NAME", "TITLE", "FORMATS", "OPTIONS"), func(r report) (string, []string) {
			return r.Name, []string{r.Title, strings.Join(r.Formats, ","), strings.Join(r.Options, ",")}
		})
	})
}

// deleteIn makes c delete a member of a collection, once the user has confirmed the plan.
func deleteIn(a *cli.App, collection string, c *cobra.Command) *cobra.Command {
	c.Use, c.Args = "delete NAME", cobra.ExactArgs(1)
	return a.Run(c, func(s *cli.Session, args []string) error {
		_, err := s.PostConfirmed(nameIn(s, collection, args[0])+":delete", nil)
		if err == nil && !s.DryRun {
			s.Say("deleted %s", args[0])
		}
		return err
	})
}
