package cli

import (
	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/agent/node"
	"github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func renewCommand() *cobra.Command {
	var noWayBack bool
	c := &cobra.Command{Use: "renew [INSTANCE]",
		Short: "Allow a renewal that cannot be rolled back, because the old certificate has expired", Args: cobra.MaximumNArgs(1),
		Long: "The agent keeps the old keystore to restore it if the new certificate cannot be verified. If the old certificate has expired, a rollback is impossible, and the agent refuses\n" +
			"to renew under a running Cassandra. With --no-way-back you allow it for the next hour, only where the current certificate has expired. Then request the renewal:\n" +
			"`csm node renew NODE --wait`. Do NOT restart Cassandra instead: its peers would refuse the node.",
		Example: "  csm-agent renew --no-way-back",
		RunE: func(cmd *cobra.Command, args []string) error {
			conf, err := load(cmd)
			if err != nil {
				return err
			}
			if !noWayBack {
				return fault.New(fault.Invalid, "usage", "request a renewal with `csm node renew`").
					Do("this command only takes --no-way-back")
			}
			list, err := instances(conf, args)
			if err != nil {
				return err
			}
			for _, in := range list {
				if err := node.AllowNoWayBack(conf.Folder(in)); err != nil {
					return err
				}
			}
			cli.Of(cmd).Say("the agent accepts an expired certificate for one hour; next: csm node renew NODE --wait")
			return nil
		}}
	c.Flags().BoolVar(&noWayBack, "no-way-back", false, "confirm that the renewal cannot be rolled back")
	return c
}
