// Command csm-controller is a member of the control plane.
package main

import (
	"os"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/bootstrap"
	"github.com/cassandra-security-manager/csm/controller/server/dev"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/term"
)

const defaultConfig = settings.DefaultPath

func main() {
	os.Exit(term.Main(root()))
}

func root() *cobra.Command {
	r := term.Root("csm-controller", "A member of the control plane of Cassandra Security Manager",
		"csm-controller holds the certificate authorities and the state of the fleet, together with the other controllers:\n"+
			"they form one Raft quorum, and every one of them serves every request.",
		"  csm-controller dev                                        # try CSM on this machine\n"+
			"  csm-controller init --cluster prod-eu                     # the first controller of a new system\n"+
			"  csm-controller join --token-file token --pin sha256:…     # every further one\n"+
			"  csm-controller run                                        # serve until stopped")
	r.PersistentFlags().String("config", defaultConfig, "configuration file")
	r.AddCommand(dev.Command(), initCommand(), joinCommand(), runCommand(), readyCommand(), adminCommand(), unsealCommand(),
		snapshotCommand(), recoverCommand(), resetCommand(), offlineCommand(),
		bootstrap.Command(load),
		term.ConfigCommand(settings.DefaultConfig, options, server.CheckConversion))
	return r
}

func options(cmd *cobra.Command) config.Options {
	path, _ := cmd.Flags().GetString("config")
	return config.Options{Path: path, Flags: cmd.Flags()}
}

func load(cmd *cobra.Command) (settings.Config, error) {
	return config.Load(settings.DefaultConfig(), options(cmd))
}
