package fleetcli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// forgetCommand takes a removed node, or a cluster without nodes, out of every list.
func forgetCommand(a *cli.App, noun string) *cobra.Command {
	c := &cobra.Command{Use: "delete " + map[string]string{"node": "NODE", "cluster": "CLUSTER"}[noun], Args: cobra.ExactArgs(1),
		Long: "Certificates, changes and audit entries stay on record, and revoked identities stay revoked. The name can be used again afterwards."}
	complete, example, fullName, forget := a.NodeNames, "prod-eu/n7", (*cli.Session).NodeName, op.ForgetNode
	c.Short = "Delete the record of a node after `csm node remove`"
	if noun == "cluster" {
		complete, example, fullName, forget = a.ClusterNames, "prod-eu", (*cli.Session).ClusterName, op.ForgetCluster
		c.Short = "Delete a cluster that has no nodes"
	}
	c.ValidArgsFunction = a.CompleteWith(complete)
	c.Example = fmt.Sprintf("  csm %s delete %s --reason decommissioned --dry-run\n  csm %s delete %s --reason decommissioned --plan HASH",
		noun, example, noun, example)
	return a.On(c, fullName, func(s *cli.Session, name string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		if _, _, err := cli.SendConfirmed(s, forget(name, api.ReasonBody{Reason: s.Reason})); err != nil || s.DryRun {
			return err
		}
		return s.Print(term.View{Object: map[string]string{"name": name, "state": "forgotten"}, Text: cli.Short(name) + " is forgotten\n"})
	})
}
