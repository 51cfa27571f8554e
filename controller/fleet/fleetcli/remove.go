package fleetcli

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func nodeRemove(a *cli.App) *cobra.Command {
	var isStolen bool
	c := &cobra.Command{Use: "remove NODE", Short: "Remove a node, and end its access to the cluster",
		Args: cobra.ExactArgs(1), ValidArgsFunction: a.CompleteWith(a.NodeNames),
		Long: "CSM revokes the agent's identity, changes the agents' password, and replaces the peer CA, at most once a day. Files on the node stay.\n" +
			"With --stolen it also revokes the node's certificates, replaces the peer CA at once, and prints the command with which a host\n" +
			"that is still yours gets a new identity and new keys.",
		Example: "  csm node remove prod-eu/n7 --reason decommissioned --dry-run\n  csm node remove prod-eu/n7 --stolen --reason 'disk stolen' --dry-run"}
	c.Flags().BoolVar(&isStolen, "stolen", false, "the node's disk or keys may be in other hands")

	return a.OnNode(c, func(s *cli.Session, name string) error {
		r := op.RemoveNode(name, api.RemoveBody{Reason: s.Reason, Stolen: isStolen})
		if !isStolen {
			return changeState(s, name, r)
		}
		return removeStolen(s, name, r)
	})
}

// removeStolen asks for the token in a second request, so that the end of the access waits for no permission or approval to add a node.
func removeStolen(s *cli.Session, name string, r op.Request[api.Node]) error {
	if err := s.NeedReason(); err != nil {
		return err
	}
	if _, _, err := cli.SendConfirmed(s, r); err != nil || s.DryRun {
		return err
	}

	s.Say("# %s is removed, and its keys are revoked; `csm status` shows what still works.\n"+
		"# If the host is gone, do nothing more. If it is still yours, give it a new identity and new keys now:", cli.Short(name))

	p := paste{ttl: time.Hour, mode: "observe", conf: defaultConfig}
	if err := createToken(s, op.RejoinNode(name, api.RejoinBody{TTL: p.ttl.String()}), name, p, true); err != nil {
		s.Say("# run `csm node rejoin %s`; this command could not: %s", cli.Short(name), fault.From(err).Message)
	}
	return nil
}
