package logincli

import (
	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
)

func userUpdate(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "update USER", Short: "Change the display name or the e-mail address of a local user",
		Example: "  csm user update ada --email ada@example.org\n  csm user update ada --display-name 'Ada Lovelace' --email ''"}
	displayName := c.Flags().String("display-name", "", "name for people to read")
	email := c.Flags().String("email", "", "e-mail address")
	c.MarkFlagsOneRequired("display-name", "email")
	return onUser(a, c, func(s *cli.Session, name string) error {
		change := api.UserChange{DisplayName: cli.Given(s, "display-name", displayName, nil), Email: cli.Given(s, "email", email, nil)}
		return cli.PrintSend(s, op.UpdateUser(name, change), changedUser("changed the user %s"))
	})
}
