package cli

import (
	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func renewCommand() *cobra.Command {
	var noWayBack bool
	c := &cobra.Command{Use: "renew [INSTANCE]",
		Short: "Do nothing: the agent replaces an expired certificate by itself", Args: cobra.MaximumNArgs(1),
		Long:    "The agent replaces an expired certificate by itself. This command remains for scripts that call it.",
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
			if _, err := instances(conf, args); err != nil {
				return err
			}
			term.Of(cmd).Say("the agent replaces an expired certificate by itself; `csm why NODE` shows what holds it")
			return nil
		}}
	c.Flags().BoolVar(&noWayBack, "no-way-back", false, "has no effect")
	return c
}
