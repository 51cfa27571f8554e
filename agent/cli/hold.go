package cli

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/node/nodestatus"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func holdCommand() *cobra.Command {
	return &cobra.Command{Use: "hold REASON", Short: "Stop all changes on this host until `release`", Args: cobra.ExactArgs(1),
		Long:    "hold writes the HOLD file. The agent checks it before each change. A change that is in progress finishes or is rolled back within 30 s.",
		Example: "  csm-agent hold 'moving racks until 18:00'",
		RunE: func(cmd *cobra.Command, args []string) error {
			conf, err := load(cmd)
			if err != nil {
				return err
			}
			reason := strings.Join(strings.Fields(args[0]), " ")
			err = os.MkdirAll(filepath.Dir(conf.HoldFile), 0o755)
			if err == nil {
				err = atomicfile.Replace(conf.HoldFile, []byte(reason+"\n"), 0o644) // the agent reads it, whatever root's umask is
			}
			if err != nil {
				return fault.Wrap(err, fault.Internal, "hold", "failed to write %s; changes are not stopped", conf.HoldFile).
					Do("run this as root")
			}
			term.Of(cmd).Say("changes are stopped: %s", conf.HoldFile)
			return nil
		}}
}

func releaseCommand() *cobra.Command {
	return &cobra.Command{Use: "release [INSTANCE]", Short: "Allow changes again, and accept keystores that another tool changed",
		Args: cobra.MaximumNArgs(1),
		Long: "release removes the HOLD file. If another tool has changed a keystore, the agent accepts it as it is now: stop that tool first.\n" +
			"From then on the agent only observes keystores that CSM did not write.",
		Example: "  csm-agent release",
		RunE: func(cmd *cobra.Command, args []string) error {
			conf, err := load(cmd)
			if err != nil {
				return err
			}
			g := term.Of(cmd)
			// Release the stores first: once HOLD is gone, the agent restores any files that it was not told to accept.
			failed := releaseInstances(cmd, conf, args)
			switch err := os.Remove(conf.HoldFile); {
			case err == nil:
				g.Say("changes are allowed again: %s", conf.HoldFile)
			case !errors.Is(err, fs.ErrNotExist):
				return fault.Wrap(err, fault.Internal, "hold", "%s could not be removed", conf.HoldFile).Do("run this as root")
			}
			return failed
		}}
}

func releaseInstances(cmd *cobra.Command, conf config.Config, args []string) (err error) {
	list := conf.Cassandra
	if len(args) > 0 {
		if list, err = instances(conf, args); err != nil {
			return err
		}
	}
	for _, in := range list {
		if err := releaseStores(cmd, term.Of(cmd), conf, in); err != nil {
			return err
		}
	}
	return nil
}

func releaseStores(cmd *cobra.Command, g *term.Global, conf config.Config, in config.Instance) error {
	dir := filepath.Join(conf.Folder(in), "install")
	if _, err := os.Stat(dir); err != nil {
		return nil // the agent has never written anything here
	}
	inst, _, err := nodestatus.Reading(conf, in).Read(in.Config)
	if err != nil {
		return err
	}
	installer, err := install.New(install.Options{StateDir: dir, Hold: conf.HoldFile, Reloader: noReload{},
		Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return err
	}
	for _, s := range inst.Stores {
		site := install.Site{Instance: inst, Store: s}
		f := installer.Facts(site)
		if f.State != agentv1.InstallState_INSTALL_STATE_CONTESTED && !strings.HasPrefix(f.Detail, "store-changed") {
			continue
		}
		if err := installer.Release(cmd.Context(), site); err != nil {
			return err
		}
		g.Say("accepted store %s of %s as it is", s.Name, in.Config)
	}
	return nil
}
