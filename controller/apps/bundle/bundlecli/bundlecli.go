// Package bundlecli is `csm bundle`.
package bundlecli

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

type bundleView struct {
	Name, Application, Cluster, Owner, Login, State string
	Roles, Warnings                                 []string
	Version                                         uint32
	ExpireTime, RenewTime, LastUseTime              time.Time
	RenewalDue                                      bool
	Versions                                        []versionView
}

type versionView struct {
	Number                  uint32
	State, Role, Detail     string
	ExpireTime, LastUseTime time.Time
}

// Command returns the `csm bundle` command.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("bundle", "Secure Connect Bundles: one file with which an application reaches a cluster",
		create(a), list(a), get(a), download(a), link(a), renew(a), revoke(a))
}

func collection(s *cli.Session) string { return s.TenantName() + "/bundles" }

func nameOf(s *cli.Session, arg string) string {
	if strings.HasPrefix(arg, "tenants/") {
		return arg
	}
	return collection(s) + "/" + arg
}

// onBundle returns a command whose one argument is a bundle.
func onBundle(a *cli.App, verb, short, example string) *cobra.Command {
	return &cobra.Command{Use: verb + " BUNDLE", Short: short, Example: example, Args: cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteWith(func(cmd *cobra.Command) []string { return a.Offered(cmd, collection, resource.Last) })}
}

func list(a *cli.App) *cobra.Command {
	var app string
	c := &cobra.Command{Use: "list", Short: "List bundles; a developer sees those of their own applications", Args: cobra.NoArgs,
		Example: "  csm bundle list\n  csm bundle list --app orders -c prod-eu -o wide"}
	c.Flags().StringVar(&app, "app", "", "only the bundles of this application")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		query := url.Values{"application": {resource.Last(app)}}
		if s.Cmd.Flags().Changed("cluster") {
			query.Set("cluster", resource.Last(s.Target.Cluster))
		}
		items, raws, doc, err := cli.List[bundleView](s, collection(s), query, 0)
		if err != nil {
			return err
		}
		t := &ui.Table{Columns: []ui.Column{{Name: "BUNDLE"}, {Name: "TENANT", Wide: s.Target.Tenant != "-"}, {Name: "APPLICATION"},
			{Name: "CLUSTER"}, {Name: "STATE"}, {Name: "VERSION", Right: true}, {Name: "EXPIRES"}, {Name: "LAST USE"},
			{Name: "OWNER", Wide: true}, {Name: "ROLES", Wide: true}}}
		for _, b := range items {
			t.Add(resource.Last(b.Name), resource.Segment(b.Name, "tenants"), cli.Pick(resource.Last(b.Application), "(temporary)"),
				resource.Last(b.Cluster), b.stateText(), strconv.Itoa(int(b.Version)), s.At(b.ExpireTime), lastUse(s, b.LastUseTime),
				b.Owner, strings.Join(b.Roles, ", "))
		}
		return s.Print(ui.View{Object: doc, Items: raws, Table: t})
	})
}

func get(a *cli.App) *cobra.Command {
	c := onBundle(a, "get", "Show a bundle and its versions", "  csm bundle get orders-prod-eu")
	return a.Run(c, func(s *cli.Session, args []string) error {
		b, raw, err := cli.Read[bundleView](s, nameOf(s, args[0]), nil)
		if err != nil {
			return err
		}
		return b.print(s, raw)
	})
}

func (b bundleView) stateText() string {
	if b.RenewalDue {
		return b.State + ", renewal due"
	}
	return b.State
}

func lastUse(s *cli.Session, t time.Time) string {
	if t.IsZero() {
		return "not seen"
	}
	return s.Ago(t)
}

func (b bundleView) warn(s *cli.Session) {
	for _, w := range b.Warnings {
		s.Say("warning: %s", w)
	}
}

func (b bundleView) print(s *cli.Session, raw json.RawMessage) error {
	b.warn(s)
	var p ui.Pairs
	p.Add("bundle", "%s", b.Name)
	p.Add("application", "%s", cli.Pick(resource.Last(b.Application), "none; this is temporary access"))
	p.Add("cluster", "%s", resource.Last(b.Cluster))
	p.Add("owner", "%s", b.Owner)
	p.Add("roles", "%s", strings.Join(b.Roles, ", "))
	p.Add("login", "%s", b.Login)
	p.Add("state", "%s", b.stateText())
	if !b.RenewTime.IsZero() {
		p.Add("renew from", "%s", s.At(b.RenewTime))
	}
	for _, v := range b.Versions {
		p.Add(fmt.Sprintf("version %d", v.Number), "%s", v.text(s))
	}
	return s.Print(ui.View{Object: raw, Pairs: p})
}

func (v versionView) text(s *cli.Session) string {
	when := map[string]string{"creating": "until", "waiting": "for its download until", "active": "until", "ending": "since"}
	lines := []string{fmt.Sprintf("%s %s %s", v.State, cli.Pick(when[v.State], "at"), s.At(v.ExpireTime))}
	if v.Role != "" {
		lines = append(lines, fmt.Sprintf("role %s, last use: %s", v.Role, lastUse(s, v.LastUseTime)))
	}
	if v.Detail != "" {
		lines = append(lines, v.Detail)
	}
	return strings.Join(lines, "\n")
}
