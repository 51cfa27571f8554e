package fleetcli

import (
	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func clusterUpdate(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "update NAME", Short: "Change the Cassandra name or the region of a cluster", Args: cobra.ExactArgs(1),
		Long:              "Settings that you do not name stay as they are. To change the cluster's CA, use `csm rotation plan`.",
		ValidArgsFunction: a.CompleteWith(a.ClusterNames),
		Example:           "  csm cluster update prod-eu --region eu-central\n  csm cluster update prod-eu --cassandra-name 'Prod EU'"}
	cassandraName := c.Flags().String("cassandra-name", "", "cluster_name in cassandra.yaml; agents with another name cannot join")
	region := c.Flags().String("region", "", "prefer issuers of this region")
	c.MarkFlagsOneRequired("cassandra-name", "region")
	return a.OnCluster(c, func(s *cli.Session, name string) error {
		r := op.UpdateCluster(name, api.ClusterChange{CassandraName: cli.Given(s, "cassandra-name", cassandraName, nil),
			Region: cli.Given(s, "region", region, nil)})
		return cli.PrintSend(s, r, func(s *cli.Session, v api.Cluster) term.View { return clustersView(s, []api.Cluster{v}) })
	})
}
