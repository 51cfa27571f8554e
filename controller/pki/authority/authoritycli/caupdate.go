package authoritycli

import (
	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func caUpdate(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "update CA", Short: "Change the display name of a CA", Args: cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteWith(a.AuthorityNames), Example: "  csm ca update main --display-name Payments"}
	displayName := c.Flags().String("display-name", "", "display name; existing certificates keep their subjects")
	_ = c.MarkFlagRequired("display-name")
	return a.Run(c, func(s *cli.Session, args []string) error {
		r := op.UpdateAuthority(s.AuthorityName(args[0]), api.AuthorityChange{DisplayName: displayName})
		return cli.PrintSend(s, r, func(s *cli.Session, v api.Authority) term.View { return authoritiesView(s, []api.Authority{v}) })
	})
}
