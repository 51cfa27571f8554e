package logincli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
)

func userUpdate(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "update USER", Short: "Change a user's display name, e-mail address or linked accounts",
		Long: "Only a local user's name and address can be changed. Linked accounts count as one person in approvals.",
		Example: "  csm user update ada --email ada@example.org\n  csm user update ada --display-name 'Ada Lovelace' --email ''\n" +
			"  csm user update corp/ada --same-person sso/ada --same-person certificate:root"}
	displayName := c.Flags().String("display-name", "", "name for people to read")
	email := c.Flags().String("email", "", "e-mail address")
	accounts := c.Flags().StringArray("same-person", nil, "another user or certificate:NAME of this person; replaces all links")
	c.MarkFlagsOneRequired("display-name", "email", "same-person")
	return onUser(a, c, func(s *cli.Session, name string) error {
		change := api.UserChange{DisplayName: cli.Given(s, "display-name", displayName, nil), Email: cli.Given(s, "email", email, nil)}
		change.SamePerson = cli.Given(s, "same-person", new(subjectsOf(*accounts)), nil)
		return cli.PrintSend(s, op.UpdateUser(name, change), changedUser("changed the user %s"))
	})
}

// subjectsOf completes plain user names, and drops empty ones.
func subjectsOf(accounts []string) []string {
	subjects := []string{}
	for _, account := range accounts {
		if strings.HasPrefix(account, "certificate:") {
			subjects = append(subjects, account)
		} else if account != "" {
			subjects = append(subjects, "user:"+strings.TrimPrefix(account, "user:"))
		}
	}
	return subjects
}
