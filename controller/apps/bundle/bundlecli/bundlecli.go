// Package bundlecli is `csm bundle`.
package bundlecli

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Command returns the `csm bundle` command.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("bundle", "Secure Connect Bundles: one file that connects an application",
		create(a), list(a), get(a), download(a), link(a), renew(a), revoke(a))
}

func nameOf(s *cli.Session, arg string) string { return s.NameIn("bundles", arg) }

// onBundle returns a command whose one argument is a bundle.
func onBundle(a *cli.App, verb, short, example string) *cobra.Command {
	return &cobra.Command{Use: verb + " BUNDLE", Short: short, Example: example, Args: cobra.ExactArgs(1),
		ValidArgsFunction: cli.Complete(a, func(s *cli.Session) op.Request[op.Page[api.Bundle]] {
			return op.ListBundles(s.TenantName(), op.ListBundlesQuery{})
		})}
}

func list(a *cli.App) *cobra.Command {
	var app string
	c := &cobra.Command{Use: "list", Short: "List bundles; a developer sees those of their own applications", Args: cobra.NoArgs,
		Example: "  csm bundle list\n  csm bundle list --app orders -c prod-eu -o wide"}
	c.Flags().StringVar(&app, "app", "", "only the bundles of this application")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		query := op.ListBundlesQuery{Application: resource.Last(app), Cluster: cli.Given(s, "cluster", resource.Last(s.Target.Cluster), "")}
		columns := []term.Column{{Name: "BUNDLE"}, {Name: "TENANT", Wide: s.Target.Tenant != "-"}, {Name: "APPLICATION"},
			{Name: "CLUSTER"}, {Name: "STATE"}, {Name: "VERSION", Right: true}, {Name: "EXPIRES"}, {Name: "LAST USE"},
			{Name: "OWNER", Wide: true}, {Name: "ROLES", Wide: true}}
		return cli.PrintList(s, op.ListBundles(s.TenantName(), query), columns, func(b api.Bundle) []string {
			return []string{resource.Last(b.Name), resource.Segment(b.Name, "tenants"),
				holderOf(b, "(temporary)"), resource.Last(b.Cluster), stateText(b), strconv.Itoa(b.Version),
				s.At(b.ExpireTime), lastUse(s, b.LastUseTime), b.Owner, strings.Join(b.Roles, ", ")}
		})
	})
}

func get(a *cli.App) *cobra.Command {
	c := onBundle(a, "get", "Show a bundle and its versions", "  csm bundle get orders-prod-eu")
	return a.Run(c, func(s *cli.Session, args []string) error {
		return cli.PrintGet(s, op.GetBundle(nameOf(s, args[0])), bundleView)
	})
}

func stateText(b api.Bundle) string {
	if b.NoAccess {
		return b.State + ", no access"
	}
	if b.RenewalDue {
		return b.State + ", renewal due"
	}
	return b.State
}

func lastUse(s *cli.Session, t time.Time) string { return cmp.Or(s.Ago(t), "not seen") }

func bundleView(s *cli.Session, b api.Bundle) term.View {
	s.Warn(b.Warnings)
	var p term.Pairs
	if b.Next != "" {
		p.Add("next", "%s", b.Next)
	}
	p.Add("bundle", "%s", b.Name)
	p.Add("application", "%s", holderOf(b, "none; this is temporary access"))
	p.Add("cluster", "%s", resource.Last(b.Cluster))
	p.Add("owner", "%s", b.Owner)
	p.Add("roles", "%s", strings.Join(b.Roles, ", "))
	p.Add("login", "%s", b.Login)
	if b.Jmx {
		p.Add("JMX", "full control, on nodes that have the stage jmx-login")
	}
	p.Add("state", "%s", stateText(b))
	if !b.RenewTime.IsZero() {
		p.Add("renew from", "%s", s.At(b.RenewTime))
	}
	for _, v := range b.Versions {
		p.Add(fmt.Sprintf("version %d", v.Number), "%s", describeVersion(s, v))
	}
	return term.View{Pairs: p}
}

func describeVersion(s *cli.Session, v api.BundleVersion) string {
	when := map[string]string{"creating": "until", "waiting": "for its download until", "active": "until", "ending": "since"}
	lines := []string{fmt.Sprintf("%s %s %s", v.State, cli.Pick(when[v.State], "at"), s.At(v.ExpireTime))}
	if v.Leaked {
		lines[0] = "leaked; " + lines[0]
	}
	if v.Role != "" {
		lines = append(lines, fmt.Sprintf("role %s, last use: %s", v.Role, lastUse(s, v.LastUseTime)))
	}
	if v.Detail != "" {
		lines = append(lines, v.Detail)
	}
	return strings.Join(lines, "\n")
}

// holderOf returns the application of a bundle, or what stands in its place.
func holderOf(b api.Bundle, temporary string) string {
	if resource.Parent(b.Owner) == b.Cluster {
		return "(Medusa on " + resource.Last(b.Owner) + ")"
	}
	return cli.Pick(resource.Last(b.Application), temporary)
}
