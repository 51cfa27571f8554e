package cli

import (
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/agent/node/nodestatus"
	"github.com/cassandra-security-manager/csm/agent/setup"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// modeWait is how long the command waits for a running agent to report the mode, unless --timeout is given.
const modeWait = 15 * time.Second

func modeCommand() *cobra.Command {
	return &cobra.Command{Use: "mode [observe|stage|manage]", Short: "Show or set what the agent may do on this host",
		Args: cobra.MaximumNArgs(1), ValidArgs: setup.Modes,
		Long: "mode writes the mode into agent.yaml and waits until the agent uses it. No controller can raise it.\n" +
			"The command restarts csm-agent.service if the mode is higher. Exit code 8 when you must restart the agent yourself.",
		Example: "  csm-agent mode\n  csm-agent mode manage",
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				return setMode(cmd, args[0])
			}
			conf, err := loadToRun(cmd)
			if err != nil {
				return err
			}
			return printMode(cmd, conf.Mode)
		}}
}

func printMode(cmd *cobra.Command, mode string) error {
	return term.Of(cmd).Print(term.View{Object: map[string]string{"mode": mode}, Text: mode + "\n", Name: func(any) string { return mode }})
}

func setMode(cmd *cobra.Command, mode string) error {
	g, path := term.Of(cmd), options(cmd).Path
	conf, err := setup.SetMode(path, mode)
	if err != nil {
		return err
	}
	g.Say("%s has mode: %s", path, mode)
	lower := func(m string) bool { return slices.Index(setup.Modes, m) < slices.Index(setup.Modes, mode) }
	if unit, _ := setup.FindUnit(cmd.Context(), path); unit.Active && slices.ContainsFunc(runningModes(conf), lower) {
		if err := unit.Control(cmd.Context(), "restart"); err != nil {
			return err
		}
	}
	if !cmd.Flags().Changed("timeout") {
		g.Timeout = modeWait
	}
	ctx, cancel := g.Context(cmd.Context())
	defer cancel()
	if len(runningModes(conf)) == 0 {
		g.Say("no agent is running; the mode applies when it starts")
		return printMode(cmd, mode)
	}
	// An agent that restarts is absent for a moment, so an empty list is not the end.
	for !slices.Equal(slices.Compact(runningModes(conf)), []string{mode}) {
		if pause(ctx, configPoll/5) {
			continue
		}
		if err := cmd.Context().Err(); err != nil {
			return err
		}
		return fault.New(fault.Partial, "restart-needed", "the running agent does not report mode %s yet", mode).
			Do("restart it, without --mode and CSM_MODE")
	}
	return printMode(cmd, mode)
}

// runningModes lists the mode that each running instance reports.
func runningModes(conf config.Config) (out []string) {
	for _, in := range conf.Cassandra {
		if s, running, err := nodestatus.ReadStatus(conf.Folder(in)); err == nil && running {
			out = append(out, s.Mode)
		}
	}
	return out
}
