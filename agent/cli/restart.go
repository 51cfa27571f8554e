package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/agent/relaunch"
	"github.com/cassandra-security-manager/csm/agent/restart"
	"github.com/cassandra-security-manager/csm/agent/setup"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// restartHost returns the way to the helper that edits cassandra.yaml and runs the restart hook.
func restartHost(conf config.Config, in config.Instance, self, path string) restart.Host {
	if conf.RestartSocket != "" {
		return restart.Dial(conf.RestartSocket, in.Config)
	}
	return restart.Spawn(in.Config, self, "helper", "restart", "--config", path)
}

// serveRestarts is `csm-agent helper restart`. It may run as root, so it obeys only an agent.yaml that the agent cannot write.
func serveRestarts(cmd *cobra.Command, rw io.ReadWriter, conf config.Config) error {
	path := options(cmd).Path
	var sites []restart.Site
	for _, in := range conf.Cassandra {
		sites = append(sites, in.RestartSite(path))
	}
	file, err := filepath.Abs(path)
	if err == nil {
		_, err = restart.Trusted(file)
	}
	if err != nil {
		return restart.Refuse(rw, err)
	}
	return restart.Serve(cmd.Context(), rw, sites, func() error {
		now, err := load(cmd) // the helper of keepRootHelper outlives changes of the file
		if err != nil {
			return err
		}
		if _, err := restart.Trusted(file); err != nil {
			return err
		}
		if len(now.Cassandra) != len(sites) {
			return fault.New(fault.Refused, "helper-refused", "agent.yaml has changed").Do("start the agent again")
		}

		for i, in := range now.Cassandra { // Serve reads the sites after this call
			sites[i] = in.RestartSite(path)
		}
		return stopped(now)
	})
}

func allowsChanges(in config.Instance) bool { return in.ManageYAML || in.Hooks.Restart != "" }

// keepRootHelper starts the restart helper before an agent in the foreground gives up root. It stands in for the package's
// socket. It returns nil if there is no need.
func keepRootHelper(h *setup.Host) (restart.Host, error) {
	if os.Geteuid() != 0 || h.Account.Is("") || !allowsChanges(h.Instance()) {
		return nil, nil
	}
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	return restart.Start(h.Instance().Config, self, "helper", "restart", "--config", h.Path())
}

func relaunchCommand() *cobra.Command {
	return &cobra.Command{Use: "relaunch USER FILE", Short: "Restart Cassandra by its unit or its own command line (run by the hook that join writes)",
		Args: cobra.ExactArgs(2), Hidden: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			inst, _, err := cassandra.Options{}.Read(os.Getenv("CSM_CASSANDRA_YAML"))
			if err = cmp.Or(err, inst.WhyMoved()); err != nil {
				return err
			}

			inUnit, err := setup.RestartUnit(cmd.Context(), inst.ConfigPath, inst.Process.PID)
			if err == nil && !inUnit {
				relaunch.TakeLimits(inst.Process.PID)
				err = relaunchAs(cmd.Context(), args[0], inst.ConfigPath, args[1])
			}
			if err != nil {
				return fault.New(fault.Unavailable, "hook-failed", "cannot restart Cassandra: %v", err)
			}
			return nil
		}}
}

// relaunchAs looks for the process again, because root in a container may not see the working directory of another user.
func relaunchAs(ctx context.Context, user, config, launchFile string) error {
	if err := setup.BecomeUser(user); err != nil {
		return err
	}

	inst, _, err := cassandra.Read(config)
	if err != nil {
		return err
	}
	if inst.Process.PID == 0 && !inst.Detect(ctx).Down() {
		return fmt.Errorf("its ports listen, but no process of the user %s runs with %s", user, config)
	}
	return relaunch.Restart(ctx, inst.Process.PID, launchFile, inst.EnvFile())
}
