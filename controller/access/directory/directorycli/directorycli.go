// Package directorycli is `csm user directory`.
package directorycli

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

const collection = "system/identityProviders"

// Command returns the `csm user directory` command.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("directory", "LDAP directories and OIDC providers that users log in with", list(a), test(a))
}

func list(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List directories and identity providers with the state of their servers",
		Args:    cobra.NoArgs,
		Long:    "Shows the sources of the controller that answers. It checks each server once a minute.",
		Example: "  csm user directory list\n  csm user directory list --server https://csm2.example:9640"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintItems(s, op.ListIdentityProviders(), 0, providersView)
	})
}

func providersView(s *cli.Session, all []api.IdentityProvider) term.View {
	t := &term.Table{Columns: []term.Column{{Name: "NAME"}, {Name: "KIND"}, {Name: "SERVER"}, {Name: "STATE", Style: cli.StateStyle},
		{Name: "PROBLEM"}, {Name: "CHECKED", Wide: true}, {Name: "CONTROLLER", Wide: true}}}
	for _, p := range all {
		for _, c := range p.Checks {
			t.Add(resource.Last(p.Name), p.Kind, c.Subject, c.State, c.Problem, s.At(c.Time), p.Controller)
		}
	}
	return term.View{Table: t}
}

func test(a *cli.App) *cobra.Command {
	var user string
	c := &cobra.Command{Use: "test NAME", Short: "Test a directory or identity provider, and show a user's groups",
		Long: "The controller that answers contacts every server of the source.\n" +
			"For LDAP it checks TLS, the service account and the search bases.\n" +
			"For OIDC it checks the discovery document and the client. Exits with 10 if a check fails.",
		Example: "  csm user directory test corp\n  csm user directory test corp --user alice", Args: cobra.ExactArgs(1),
		ValidArgsFunction: cli.Complete(a, cli.InSystem(op.ListIdentityProviders))}
	c.Flags().StringVar(&user, "user", "", "also show this user's entry and groups (LDAP only)")
	return a.Run(c, func(s *cli.Session, args []string) error {
		name := strings.TrimPrefix(args[0], collection+"/")
		if err := resource.CheckID("directory", name); err != nil {
			return err
		}
		p, raw, err := cli.Send(s, op.TestIdentityProvider(collection+"/"+name, api.TestIdentityProviderRequest{Username: user}))
		if err != nil {
			return err
		}
		if err := s.Print(term.View{Object: raw, Pairs: describe(p)}); err != nil {
			return err
		}
		for _, c := range p.Checks {
			if c.State == "failed" {
				return fault.New(fault.Differs, "directory-test", "the test of %s failed on %s", name, p.Controller).
					Do("%s", c.Remedy)
			}
		}
		return nil
	})
}

func describe(p api.IdentityProvider) (out term.Pairs) {
	out.Add("controller", "%s", p.Controller)
	for _, c := range p.Checks {
		if c.Problem == "" {
			out.Add(c.State, "%s", c.Subject)
		} else {
			out.Add(c.State, "%s\n%s\n%s", c.Subject, c.Problem, c.Remedy)
		}
	}
	if u := p.User; u != nil {
		out.Add("subject", "%s", u.Subject)
		out.Add("entry", "%s", u.Dn)
		out.Add("name", "%s", u.DisplayName)
		out.Add("email", "%s", u.Email)
		out.Add("enabled", "%s", cli.YesNo(!u.Disabled))
		out.Add(fmt.Sprintf("groups (%d)", len(u.Groups)), "%s",
			cmp.Or(strings.Join(u.Groups, "\n"),
				"none; if that is wrong, check groups.base, groups.filter and groups.member_attribute"))
	}
	return out
}
