// Package holdercli is `csm app holder`.
package holdercli

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Command returns the command.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("holder", "Hosts that renew an application's certificate or bundle", list(a), get(a), dismiss(a))
}

func shortName(name string) string {
	return resource.Segment(name, "applications") + "/" + resource.Last(name)
}

func fullName(s *cli.Session, arg string) (string, error) {
	if resource.Segment(arg, "holders") != "" && strings.Count(arg, "/") > 1 {
		return arg, nil
	}

	app, id, _ := strings.Cut(arg, "/")
	if cmp.Or(resource.CheckID("application", app), resource.CheckID("holder", id)) != nil {
		return "", fault.New(fault.Invalid, "usage", "%.80q is not the name of a holder", arg).
			Do("write APP/ID, as `csm app holder list` shows it")
	}
	return s.NameIn("applications", app) + "/holders/" + id, nil
}

func complete(a *cli.App) cobra.CompletionFunc {
	return a.CompleteWith(func(cmd *cobra.Command) []string {
		return cli.Names(a, cmd, func(s *cli.Session) op.Request[op.Page[api.ApplicationHolder]] {
			return op.ListHolders(s.NameIn("applications", "-"))
		}, shortName)
	})
}

func list(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list [APP]", Short: "List holders, with the certificate that each one uses", Args: cobra.MaximumNArgs(1),
		ValidArgsFunction: cli.Complete(a, cli.InTenant(op.ListApplications)),
		Example:           "  csm app holder list\n  csm app holder list orders -o wide"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		columns := []term.Column{{Name: "HOLDER"}, {Name: "TENANT", Wide: s.Target.Tenant != "-"}, {Name: "LOCATION"}, {Name: "STATE"},
			{Name: "EXPIRES"}, {Name: "CONTACT"}, {Name: "REQUESTER"}, {Name: "CERTIFICATE", Wide: true}, {Name: "PROBLEM", Wide: true}}
		request := op.ListHolders(s.NameIn("applications", cmp.Or(cli.First(args), "-")))
		return cli.PrintList(s, request, columns, func(h api.ApplicationHolder) []string {
			return []string{shortName(h.Name), resource.Segment(h.Name, "tenants"), h.Location, h.State, s.Ago(h.ExpireTime),
				s.Ago(h.ContactTime), resource.ActorName(h.Requester), cli.Finger(resource.Last(h.Certificate)), h.Problem}
		})
	})
}

func get(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get APP/ID", Short: "Show a holder", Args: cobra.ExactArgs(1), ValidArgsFunction: complete(a),
		Example: "  csm app holder get orders/5f0c9a17e2b84d36"}
	return a.On(c, fullName, func(s *cli.Session, name string) error { return cli.PrintGet(s, op.GetHolder(name), view) })
}

func view(s *cli.Session, h api.ApplicationHolder) term.View {
	var p term.Pairs
	p.Add("holder", "%s", shortName(h.Name))
	p.Add("location", "%s", cmp.Or(h.Location, "unknown"))
	p.Add("state", "%s", h.State)
	p.Add("problem", "%s", h.Problem)
	p.Add("bundle", "%s", resource.Last(h.Bundle))
	p.Add("requester", "%s", resource.ActorName(h.Requester))
	p.Add("certificate", "%s", resource.Last(h.Certificate))
	p.Add("key", "%s", h.KeySHA256)
	p.Add("expires", "%s", s.At(h.ExpireTime))
	p.Add("last contact", "%s", s.At(h.ContactTime))
	return term.View{Pairs: p}
}

func dismiss(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "dismiss APP/ID", Short: "End the alerts of a host that no longer exists", Args: cobra.ExactArgs(1),
		ValidArgsFunction: complete(a), Example: "  csm app holder dismiss orders/5f0c9a17e2b84d36"}
	return a.On(c, fullName, func(s *cli.Session, name string) error {
		return cli.SayConfirmed(s, op.DeleteHolder(name), "dismissed the holder %s", shortName(name))
	})
}
