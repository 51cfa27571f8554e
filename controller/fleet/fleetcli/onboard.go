package fleetcli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func clusterOnboard(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "onboard NAME", Short: "Add the cluster's CA to the truststores of nodes that use another CA",
		Args: cobra.ExactArgs(1), ValidArgsFunction: a.CompleteWith(a.ClusterNames),
		Long: "One node at a time, each agent in mode manage adds the CA to its truststore, reloads Cassandra, and a neighbour proves that both nodes still connect.\n" +
			"Existing certificates and trust anchors stay. To replace the certificates too, start a rotation afterwards.",
		Example: "  csm cluster onboard prod-eu --reason 'change 4711' --dry-run\n  csm cluster onboard prod-eu --reason 'change 4711' --plan HASH"}
	return a.OnCluster(c, func(s *cli.Session, name string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}

		_, raw, err := cli.SendConfirmed(s, op.OnboardCluster(name, api.Why{Reason: s.Reason}))
		if err != nil || s.DryRun {
			return err
		}
		return s.Print(term.View{Object: raw,
			Text: fmt.Sprintf("%s: its stores of another CA take our anchors, one node at a time: csm node list -c %[1]s\n", cli.Short(name))})
	})
}
