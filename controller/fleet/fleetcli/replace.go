package fleetcli

import (
	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
)

func nodeResume(a *cli.App) *cobra.Command {
	var keep string
	c := &cobra.Command{Use: "resume NODE", Short: "Resume a suspended agent", Args: cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteWith(a.NodeNames),
		Long: "If two machines used the same identity (a cloned state folder), --keep selects the machine that stays; `csm node get` lists both.\n" +
			"The other machine is refused: remove its state folder and join it as a new node.",
		Example: "  csm node resume prod-eu/n7 --reason 'looked into it' --yes\n  csm node resume prod-eu/n7 --keep 3fa4c2d19b07 --reason 'n7 was cloned' --yes"}
	c.Flags().StringVar(&keep, "keep", "", "machine that stays, as shown by 'csm node get'")
	return a.OnNode(c, func(s *cli.Session, name string) error {
		return changeState(s, name, op.ResumeNode(name, api.ResumeBody{Reason: s.Reason, Keep: keep}))
	})
}

func nodeReplace(a *cli.App) *cobra.Command {
	var p paste
	var dns, ips []string
	c := &cobra.Command{Use: "replace NODE", Short: "Replace a lost host by another one, and print the commands that join it",
		Args: cobra.ExactArgs(1), ValidArgsFunction: a.CompleteWith(a.NodeNames),
		Long: "The new host gets the node's name. The identity of the old host ends at once, and the certificate names become those of the new host.\n" +
			"If a host only lost its state folder, use `csm node rejoin`.",
		Example: "  csm node replace prod-eu/n7 --ip 10.0.0.17 --dns n7.example --reason 'disk died' --dry-run\n" +
			"  csm node replace prod-eu/n7 --ip 10.0.0.17 --dns n7.example --reason 'disk died' --plan HASH"}
	p.flags(c)
	c.Flags().StringSliceVar(&dns, "dns", nil, "DNS names of the new host (default: with --ip none, else those of the node)")
	c.Flags().StringSliceVar(&ips, "ip", nil, "addresses of the new host")
	return a.OnNode(c, func(s *cli.Session, name string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		r := op.ReplaceNode(name, api.ReplaceBody{DNS: dns, IPs: ips, TTL: p.ttl.String(), Reason: s.Reason})
		if err := cli.ConfirmRequest(s, r); err != nil {
			return err
		}
		return createToken(s, r, name, p, false)
	})
}

func nodeRejoin(a *cli.App) *cobra.Command {
	var p paste
	c := &cobra.Command{Use: "rejoin NODE", Short: "Let the same host join again, and print the commands for it",
		Args: cobra.ExactArgs(1), ValidArgsFunction: a.CompleteWith(a.NodeNames),
		Long: "Use it for a host that was rebuilt, lost its state folder, or was off for so long that its identity cannot be renewed. The old identity stays valid until\n" +
			"the host has joined. If another host takes its place, use `csm node replace`.",
		Example: "  csm node rejoin prod-eu/n7\n  csm node rejoin prod-eu/n7 --ttl 15m -o json | jq -r .token"}
	p.flags(c)
	return a.OnNode(c, func(s *cli.Session, name string) error {
		return createToken(s, op.RejoinNode(name, api.RejoinBody{TTL: p.ttl.String()}), name, p, true)
	})
}
