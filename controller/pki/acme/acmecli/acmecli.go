// Package acmecli is `csm acme`.
package acmecli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Command returns the `csm acme` command.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("acme", "ACME directories for certbot, lego, Caddy and cert-manager",
		create(a), list(a), get(a), update(a), remove(a),
		cli.Group("key", "Keys with which clients register (external account binding)", createKey(a), listKeys(a), deleteKey(a)),
		cli.Group("account", "Accounts of ACME clients", listAccounts(a), deleteAccount(a)))
}

// withDirectory passes the full name of the directory in the first argument.
func withDirectory(a *cli.App, c *cobra.Command, do func(s *cli.Session, name string) error) *cobra.Command {
	c.Args = cobra.ExactArgs(len(strings.Fields(c.Use)) - 1)
	return a.RunOn("acmeDirectories", "directory", c, do)
}

func signer(d api.ACMEDirectory) string {
	if d.Cluster != "" {
		return "that of cluster " + resource.Last(d.Cluster)
	}
	return resource.Last(d.Authority)
}

func registration(d api.ACMEDirectory) string {
	if d.Open {
		return "open"
	}
	return "needs a key"
}

func directoryView(s *cli.Session, d api.ACMEDirectory) term.View {
	var p term.Pairs
	p.Add("url", "%s", s.Client.Servers[0].JoinPath(d.Path))
	p.Add("ca", "%s", signer(d))
	p.Add("template", "%s", d.Template)
	p.Add("domains", "%s", cli.Pick(strings.Join(d.Domains, ", "), "none"))
	p.Add("wildcards", "%s", cli.YesNo(d.Wildcards))
	p.Add("ip addresses", "%s", cli.YesNo(d.IPAddresses))
	p.Add("registration", "%s", registration(d))
	p.Add("challenges", "%s", strings.Join(d.Challenges, ", "))
	if len(d.Networks) > 0 {
		p.Add("networks", "%s, port %d", strings.Join(d.Networks, ", "), d.HTTPPort)
	}
	if slices.Contains(d.Challenges, "tls-alpn-01") {
		p.Add("tls port", "%d", d.TLSPort)
	}
	p.Add("resolver", "%s", cli.Pick(d.Resolver, "that of each controller"))
	return term.View{Pairs: p}
}

func get(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get NAME", Short: "Show a directory with its URL", Example: "  csm acme get server"}
	return withDirectory(a, c, func(s *cli.Session, name string) error {
		return cli.PrintGet(s, op.GetACMEDirectory(name), directoryView)
	})
}

func list(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List directories", Args: cobra.NoArgs, Example: "  csm acme list"}
	columns := []term.Column{{Name: "NAME"}, {Name: "CA"}, {Name: "TEMPLATE"}, {Name: "DOMAINS"}, {Name: "CHALLENGES"},
		{Name: "REGISTRATION"}, {Name: "PATH", Wide: true}}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintList(s, op.ListACMEDirectories(s.TenantName()), columns, func(d api.ACMEDirectory) []string {
			return []string{resource.Last(d.Name), signer(d), d.Template, strings.Join(d.Domains, ","), strings.Join(d.Challenges, ","),
				registration(d), d.Path}
		})
	})
}

func remove(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "delete NAME", Short: "Delete a directory with its keys and accounts",
		Long: "Its clients can no longer renew. Its certificates stay valid.", Example: "  csm acme delete server"}
	return withDirectory(a, c, func(s *cli.Session, name string) error {
		return deleteWith(s, cli.SayConfirmed, "directory", op.DeleteACMEDirectory(name))
	})
}

func deleteWith[R any](s *cli.Session, send func(*cli.Session, op.Request[R], string, ...any) error, what string, r op.Request[R]) error {
	id := resource.Last(r.Path)
	if err := resource.CheckID(what, id); err != nil {
		return err
	}
	return send(s, r, "deleted the %s %s", what, id)
}
