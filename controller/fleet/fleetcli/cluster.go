// Package fleetcli is what csm does with tenants, clusters, nodes and their trust.
package fleetcli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli/view"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Cluster is the noun cluster.
func Cluster(a *cli.App) *cobra.Command {
	return cli.Group("cluster", "Cassandra clusters", clusterList(a), clusterGet(a), clusterCreate(a), joinCommand(a),
		joinTokens(a), clusterOnboard(a), clusterRelease(a), clusterReadiness(a), clusterHealth(a),
		clusterKeepNames(a), forgetCommand(a, "cluster"), FreezeCommand(a, "cluster", "freeze"), FreezeCommand(a, "cluster", "unfreeze"))
}

func clusterTable(s *cli.Session, cs []view.Cluster) *ui.Table {
	t := &ui.Table{Columns: []ui.Column{{Name: "CLUSTER"}, {Name: "STATE", Style: cli.StateStyle},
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
	return t
}

func clusterList(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List clusters", Args: cobra.NoArgs, Example: "  csm cluster list\n  csm cluster list -o name"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		items, raws, doc, err := cli.List[view.Cluster](s, s.TenantName()+"/clusters", nil, 0)
		if err != nil {
			return err
		}
		return s.Print(ui.View{Object: doc, Items: raws, Table: clusterTable(s, items)})
	})
}

func clusterGet(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get [NAME]", Short: "Show a cluster", Args: cobra.MaximumNArgs(1),
		ValidArgsFunction: a.CompleteWith(a.ClusterNames),
		Example:           "  csm cluster get prod-eu\n  csm cluster get prod-eu -o yaml"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		name, err := s.ClusterName(cli.First(args))
		if err != nil {
			return err
		}
		v, raw, err := cli.Read[view.Cluster](s, name, nil)
		if err != nil {
			return err
		}
		return s.Print(ui.View{Object: raw, Table: clusterTable(s, []view.Cluster{v}), Note: s.Notes(v.Frozen, v.Conditions)})
	})
}

func clusterCreate(a *cli.App) *cobra.Command {
	var authority, cassandraName, region string
	c := &cobra.Command{Use: "create NAME", Short: "Create a cluster whose nodes get certificates of an authority",
		Args:    cobra.ExactArgs(1),
		Example: "  csm cluster create prod-eu --ca root --cassandra-name 'Prod EU' --region eu-west"}
	c.Flags().StringVar(&authority, "ca", "", "CA that signs the certificates of its nodes")
	c.Flags().StringVar(&cassandraName, "cassandra-name", "", "cluster_name in cassandra.yaml; agents with another name are refused")
	c.Flags().StringVar(&region, "region", "", "prefer issuers of this region")
	_ = c.MarkFlagRequired("ca")
	_ = c.RegisterFlagCompletionFunc("ca", func(cmd *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
		return a.AuthorityNames(cmd), cobra.ShellCompDirectiveNoFileComp
	})
	return a.Run(c, func(s *cli.Session, args []string) error {
		name, err := s.ClusterName(args[0])
		if err != nil {
			return err
		}
		ans, err := s.Post(resource.Parent(name)+"/clusters",
			map[string]any{"id": resource.Last(name), "authority": s.AuthorityName(authority), "cassandraName": cassandraName,
				"region": region})
		if err != nil {
			return err
		}
		var v view.Cluster
		if err := cli.Decode(ans.Body, &v); err != nil {
			return err
		}
		return s.Print(ui.View{Object: ans.Body, Table: clusterTable(s, []view.Cluster{v})})
	})
}
