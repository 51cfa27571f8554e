package accesscli

import (
	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func report(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "report", Short: "List all people with their effective roles", Args: cobra.NoArgs,
		Long: "Lists the roles of each account in all tenants, also those that it has through a group. The state is unknown\n" +
			"for a group of a directory, which may have further members, and for a user who has never logged in.",
		Example: "  csm access report\n  csm access report -o json"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintItems(s, op.ListEffectiveRoles(), 0, reportView)
	})
}

func reportView(s *cli.Session, accounts []api.EffectiveRoles) term.View {
	t := &term.Table{Columns: []term.Column{{Name: "SUBJECT"}, {Name: "STATE", Style: cli.StateStyle}, {Name: "ROLE"}, {Name: "SCOPE"},
		{Name: "THROUGH"}, {Name: "EXPIRES"}, {Name: "DISPLAY NAME", Wide: true}}}
	for _, account := range accounts {
		if len(account.Bindings) == 0 {
			t.Add(account.Name, account.State, "none", "", "", "", account.DisplayName)
		}
		for _, b := range account.Bindings {
			through := b.Subject
			if through == account.Name {
				through = ""
			}
			t.Add(account.Name, account.State, resource.Last(b.Role), scopeText(b.Scope), through, expiry(s, b.ExpireTime),
				account.DisplayName)
		}
	}
	return term.View{Table: t}
}
