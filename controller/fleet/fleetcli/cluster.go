// Package fleetcli is what csm does with tenants, clusters, nodes and their trust.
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

// Cluster is the noun cluster.
func Cluster(a *cli.App) *cobra.Command {
	return cli.Group("cluster", "Clusters: add, adopt, secure, freeze; trusted CAs and pod rules",
		clusterList(a), clusterGet(a), clusterCreate(a), clusterUpdate(a), joinCommand(a),
		joinTokens(a), revokeToken(a), clusterOnboard(a), clusterReadiness(a), clusterHealth(a),
		clusterKeepNames(a), forgetCommand(a, "cluster"), FreezeCommand(a, "cluster", "freeze"), FreezeCommand(a, "cluster", "unfreeze"))
}

func clustersView(s *cli.Session, cs []api.Cluster) term.View {
	t := &term.Table{Columns: []term.Column{{Name: "CLUSTER"}, {Name: "STATE", Style: cli.StateStyle},
		{Name: "NODES", Right: true}, {Name: "CONNECTED", Right: true}, {Name: "MOVING"},
		{Name: "AUTHORITY"}, {Name: "BUNDLE", Wide: true, Right: true}, {Name: "CASSANDRA NAME", Wide: true},
		{Name: "REGION", Wide: true}, {Name: "CREATED"}}}
	for _, c := range cs {
		var moving []string
		for _, m := range c.Moving {
			moving = append(moving, resource.Last(m))
		}
		t.Add(resource.Last(c.Name), c.State, fmt.Sprint(c.Nodes), fmt.Sprint(c.Connected), strings.Join(moving, ","),
			resource.Last(c.Authority),
			fmt.Sprint(c.BundleVersion), c.CassandraName, c.Region, s.Ago(c.CreateTime))
	}
	return term.View{Table: t}
}

func clusterList(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List clusters", Args: cobra.NoArgs, Example: "  csm cluster list\n  csm cluster list -o name"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintItems(s, op.ListClusters(s.TenantName()), 0, clustersWithStatus)
	})
}

// clustersWithStatus shows people each cluster's verdict in place of "active", which would pass for healthy.
func clustersWithStatus(s *cli.Session, clusters []api.Cluster) term.View {
	if s.Format() != "table" {
		return clustersView(s, clusters)
	}

	titles, styles := map[string]string{}, map[string]term.Style{}
	for _, summary := range ReadSummaries(s.Cmd.Context(), s, s.NameIn("clusters", "-")) {
		titles[summary.Cluster], styles[verdictOf(summary).Title] = verdictOf(summary).Title, verdictStyle(summary)
	}
	for i, c := range clusters {
		clusters[i].State = cli.Pick(titles[c.Name], c.State)
	}

	view := clustersView(s, clusters)
	view.Table.Columns[1].Style = func(title string) term.Style { return styles[title] }
	return view
}

func clusterGet(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get [NAME]", Short: "Show a cluster's status: nodes, protection, next expiry, work and problems",
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: a.CompleteWith(a.ClusterNames),
		Example:           "  csm cluster get prod-eu\n  csm cluster get prod-eu -o yaml"}
	return a.OnCluster(c, showCluster)
}

func clusterCreate(a *cli.App) *cobra.Command {
	var body api.CreateClusterRequest
	c := &cobra.Command{Use: "create NAME", Short: "Create a cluster whose nodes get their certificates from a CA",
		SuggestFor: []string{"add", "new"},
		Args:       cobra.ExactArgs(1),
		Example:    "  csm cluster create prod-eu --ca root --cassandra-name 'Prod EU' --region eu-west"}
	c.Flags().StringVar(&body.Authority, "ca", "", "CA that signs the certificates of its nodes (required; see csm ca list)")
	c.Flags().StringVar(&body.CassandraName, "cassandra-name", "", "cluster_name in cassandra.yaml; agents with another name are refused")
	c.Flags().StringVar(&body.Region, "region", "", "prefer issuers of this region")
	_ = c.MarkFlagRequired("ca")
	return a.OnCluster(c, func(s *cli.Session, name string) error {
		body.ID, body.Authority = resource.Last(name), s.AuthorityName(body.Authority)
		v, raw, err := cli.Send(s, op.CreateCluster(resource.Parent(name), body))
		if err != nil {
			return err
		}
		view := clustersView(s, []api.Cluster{v})
		if !s.DryRun {
			view.Note = fmt.Sprintf("next, for each node: csm cluster join-command NODE -c %s --ip ADDRESS", body.ID)
		}
		return s.PrintRaw(raw, view)
	})
}
