// Package acmecli is `csm acme`.
package acmecli

import (
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Command returns the `csm acme` command.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("acme", "ACME directories for certbot, lego, Caddy and cert-manager",
		create(a), list(a), get(a), update(a), remove(a),
		cli.Group("key", "Keys with which clients register (external account binding)", createKey(a), listKeys(a), deleteKey(a)),
		cli.Group("account", "Accounts of ACME clients", listAccounts(a), deleteAccount(a)))
}

type directory struct {
	settings
	Name, Path, ETag string
}

// withDirectory passes the full name of the directory in the first argument, and the other arguments.
func withDirectory(a *cli.App, c *cobra.Command, do func(s *cli.Session, name string, args []string) error) *cobra.Command {
	c.Args = cobra.ExactArgs(len(strings.Fields(c.Use)) - 1)
	return a.Run(c, func(s *cli.Session, args []string) error {
		if strings.HasPrefix(args[0], "tenants/") {
			return do(s, args[0], args[1:])
		}
		if err := resource.CheckID("directory", args[0]); err != nil {
			return err
		}
		return do(s, s.TenantName()+"/acmeDirectories/"+args[0], args[1:])
	})
}

func (d directory) signer() string {
	if d.Cluster != "" {
		return "that of cluster " + resource.Last(d.Cluster)
	}
	return resource.Last(d.Authority)
}

func (d directory) registration() string {
	if d.Open {
		return "open"
	}
	return "needs a key"
}

func show(s *cli.Session, answer *cli.Answer) error {
	var d directory
	if err := cli.Decode(answer.Body, &d); err != nil {
		return err
	}
	yes := map[bool]string{true: "yes", false: "no"}
	var p ui.Pairs
	p.Add("url", "%s", s.Client.Servers[0].JoinPath(d.Path))
	p.Add("ca", "%s", d.signer())
	p.Add("template", "%s", d.Template)
	p.Add("domains", "%s", cli.Pick(strings.Join(d.Domains, ", "), "none"))
	p.Add("wildcards", "%s", yes[d.Wildcards])
	p.Add("ip addresses", "%s", yes[d.IPAddresses])
	p.Add("registration", "%s", d.registration())
	p.Add("challenges", "%s", strings.Join(d.Challenges, ", "))
	if len(d.Networks) > 0 {
		p.Add("networks", "%s, port %d", strings.Join(d.Networks, ", "), d.HTTPPort)
	}
	p.Add("resolver", "%s", cli.Pick(d.Resolver, "that of each controller"))
	return s.Print(ui.View{Object: answer.Body, Pairs: p})
}

func get(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get NAME", Short: "Show a directory with its URL", Example: "  csm acme get server"}
	return withDirectory(a, c, func(s *cli.Session, name string, _ []string) error {
		answer, err := s.Get(name, nil)
		if err != nil {
			return err
		}
		return show(s, answer)
	})
}

func list(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List directories", Args: cobra.NoArgs, Example: "  csm acme list"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		all, raws, doc, err := cli.List[directory](s, s.TenantName()+"/acmeDirectories", nil, 0)
		if err != nil {
			return err
		}
		t := &ui.Table{Columns: []ui.Column{{Name: "NAME"}, {Name: "CA"}, {Name: "TEMPLATE"}, {Name: "DOMAINS"}, {Name: "CHALLENGES"},
			{Name: "REGISTRATION"}, {Name: "PATH", Wide: true}}}
		for _, d := range all {
			t.Add(resource.Last(d.Name), d.signer(), d.Template, strings.Join(d.Domains, ","), strings.Join(d.Challenges, ","),
				d.registration(), d.Path)
		}
		return s.Print(ui.View{Object: doc, Items: raws, Table: t})
	})
}

func remove(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "delete NAME", Short: "Delete a directory with its keys and accounts",
		Long: "Its clients can no longer renew. Its certificates stay valid.", Example: "  csm acme delete server"}
	return withDirectory(a, c, func(s *cli.Session, name string, _ []string) error {
		return deleteWith(s, s.SendConfirmed, "directory", name)
	})
}

func deleteWith(s *cli.Session, send func(cli.Call) (*cli.Answer, error), what, name string) error {
	if err := resource.CheckID(what, resource.Last(name)); err != nil {
		return err
	}
	_, err := send(cli.Call{Method: http.MethodDelete, Path: "/v1/" + name})
	if err == nil && !s.DryRun {
		s.Say("deleted the %s %s", what, resource.Last(name))
	}
	return err
}
