package fleetcli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// AppClients returns the `csm app clients` command.
func AppClients(a *cli.App) *cobra.Command {
	var plain bool
	c := &cobra.Command{Use: "clients [CLUSTER]", Short: "List the CQL clients of a cluster in the last 30 days",
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: a.CompleteWith(a.ClusterNames),
		Long: "Each agent reads system_views.clients of its own node every hour, and when `csm cluster health --ask` asks for it. Clients with the same address, login\n" +
			"and driver are one line. Clients without TLS come first. Nodes whose clients could not be read are listed with the reason.",
		Example: "  csm app clients prod-eu\n  csm app clients prod-eu --plaintext\n  csm app clients prod-eu -o json | jq -r '.clients[] | select(.tls | not) | .address'"}
	c.Flags().BoolVar(&plain, "plaintext", false, "only clients without TLS")
	return a.OnCluster(c, func(s *cli.Session, name string) error {
		v, raw, err := cli.Get(s, op.ListClusterClients(name))
		if err != nil {
			return err
		}
		t := &term.Table{Columns: []term.Column{{Name: "ADDRESS"}, {Name: "USER"}, {Name: "DRIVER"}, {Name: "TLS"},
			{Name: "CONNECTIONS", Right: true}, {Name: "NODES", Right: true},
			{Name: "LAST SEEN"}, {Name: "PROTOCOL", Right: true, Wide: true}, {Name: "FIRST SEEN", Wide: true},
			{Name: "SEEN BY", Wide: true}}}
		for _, x := range v.Clients {
			tls := x.TLS
			if tls == "" {
				tls = "plaintext"
			} else if plain {
				continue
			}
			t.Add(x.Address, x.User, strings.TrimSpace(x.Driver+" "+x.DriverVersion), tls, fmt.Sprint(x.Connections),
				fmt.Sprint(len(x.Nodes)), s.Ago(x.LastSeenTime),
				fmt.Sprint(x.Protocol), s.Ago(x.FirstSeenTime), cli.NodesCell(x.Nodes))
		}
		return s.Print(term.View{Object: raw, Table: t, Note: unseenClients(v)})
	})
}

// unseenClients names the nodes whose clients are not known, by reason.
func unseenClients(v api.Clients) string {
	var out []string
	by, text := map[string][]string{}, map[string]string{}
	var reasons []string
	for _, l := range v.Looks {
		if l.Truncated {
			out = append(out, fmt.Sprintf("%s has more clients than are told", resource.Last(l.Node)))
		}
		if l.Reason == "" {
			continue
		}
		if by[l.Reason] == nil {
			reasons = append(reasons, l.Reason)
		}
		by[l.Reason], text[l.Reason] = append(by[l.Reason], l.Node), l.Unseen
	}
	for _, r := range reasons {
		out = append(out, fmt.Sprintf("not seen on %s (%s): %s", cli.NodesCell(by[r]), r, text[r]))
	}
	return strings.Join(out, "\n")
}
