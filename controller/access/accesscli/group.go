package accesscli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Group returns the `csm user group` command.
func Group(a *cli.App) *cobra.Command {
	add := &cobra.Command{Use: "add GROUP SUBJECT...", Short: "Add members to a local group, which is created if it is new",
		Long:    "You must hold every right that the group has.\n\n" + subjectHelp,
		Example: "  csm user group add dbas alice bob\n  csm access grant operator group:dbas"}
	remove := &cobra.Command{Use: "remove GROUP SUBJECT...", Short: "Remove members from a local group",
		Long:    "A group without members is not listed. Its roles stay until you revoke them.",
		Example: "  csm user group remove dbas bob"}
	return cli.Group("group", "Local groups of users", listGroups(a), changeGroup(a, add), changeGroup(a, remove))
}

func groupsView(_ *cli.Session, groups []api.Group) term.View {
	t := &term.Table{Columns: []term.Column{{Name: "GROUP"}, {Name: "MEMBERS"}}}
	for _, g := range groups {
		t.Add(g.Subject, strings.Join(g.Members, ", "))
	}
	return term.View{Table: t}
}

func listGroups(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List local groups with their members", Args: cobra.NoArgs,
		Example: "  csm user group list"}
	return a.Run(c, func(s *cli.Session, _ []string) error { return cli.PrintItems(s, op.ListGroups(), 0, groupsView) })
}

// changeGroup completes the command add or remove.
func changeGroup(a *cli.App, c *cobra.Command) *cobra.Command {
	c.Args = cobra.MinimumNArgs(2)
	return a.Run(c, func(s *cli.Session, args []string) error {
		id := strings.TrimPrefix(args[0], "group:")
		if err := resource.CheckID("local group", id); err != nil {
			return err
		}
		body := api.GroupChangeBody{Add: subjectsOf(args[1:])}
		if c.Name() == "remove" {
			body = api.GroupChangeBody{Remove: body.Add}
		}
		return cli.PrintSend(s, op.UpdateGroup("system/groups/"+id, body), cli.One(groupsView))
	})
}
