// Package pushcli is `csm node push`.
package pushcli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Command returns the `csm node push` command.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("push", "Manage nodes over SSH, without an installed agent",
		setup(a), settings(a), add(a), list(a), run(a), installAgent(a), remove(a), teardown(a))
}

// inCluster runs a command in the cluster of -c or of the context.
func inCluster(a *cli.App, c *cobra.Command, do func(s *cli.Session, cluster string, args []string) error) *cobra.Command {
	if strings.Contains(c.Use, "NODE") {
		c.ValidArgsFunction = a.CompleteWith(a.NodeIDs)
	}
	return a.Run(c, func(s *cli.Session, args []string) error {
		cluster, err := s.ClusterName("")
		if err != nil {
			return err
		}
		return do(s, cluster, args)
	})
}

func setup(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "setup", Short: "Set how the controllers log in to a cluster's hosts", Args: cobra.NoArgs,
		Long: "The first setup generates an SSH key, and prints its public key and the sudo rule that the hosts need.\n" +
			"Later, setup changes only what its flags name.",
		Example: "  csm node push setup -c prod --user deploy\n  csm node push setup -c prod --jump ops@bastion.example.net --upload-dir /var/tmp"}
	f := c.Flags()
	var body api.PushSettingsChange
	f.StringVar(&body.User, "user", "", "user that logs in")
	f.StringVar(&body.RunAs, "run-as", "", "user that runs Cassandra, and the agent through sudo (default cassandra)")
	f.StringVar(&body.UploadDir, "upload-dir", "", "folder on the hosts that holds the agent while it runs (default /tmp)")
	f.StringVar(&body.Mode, "mode", "", "what the agents may do: observe, stage or manage (default manage)")
	f.StringVar(&body.VaultKey, "vault-key", "", "use the key in this secret of Vault, below push.vault")
	f.String("identity", "", "use the private key in this file; - reads standard input")
	f.String("certificate", "", "file with an SSH CA's certificate for the key; '' removes it")
	f.BoolVar(&body.NewKey, "new-key", false, "replace the key with a new one")
	jumps := f.StringSlice("jump", nil, "jump hosts in order, [USER@]HOST[:PORT]; '' removes them")
	known := knownHostsFlag(c)
	return a.OnCluster(c, func(s *cli.Session, cluster string) (err error) {
		if body.PrivateKey, err = readFlagFile(s, "identity"); err != nil {
			return err
		}
		certificate, err := readFlagFile(s, "certificate")
		if err != nil {
			return err
		}
		if f.Changed("certificate") {
			body.Certificate = &certificate
		}
		if f.Changed("jump") {
			hosts, err := known.hosts(s, *jumps)
			if err != nil {
				return err
			}
			body.JumpHosts = &hosts
		}
		return cli.PrintSend(s, op.UpdatePushSettings(cluster, body), settingsView)
	})
}

// readFlagFile returns the content of the file that a flag names, or "" if it names none.
func readFlagFile(s *cli.Session, flag string) (string, error) {
	path := s.Cmd.Flag(flag).Value.String()
	if path == "" {
		return "", nil
	}
	text, err := s.ReadText(path)
	if err == nil && len(text) == 0 {
		err = fault.New(fault.Invalid, "empty-file", "--%s: %s is empty", flag, path).Do("check the path")
	}
	return string(text), err
}

func settings(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "settings", Short: "Show a cluster's SSH user, public key and sudo rules", Args: cobra.NoArgs,
		Long: "The private key is never shown.", Example: "  csm node push settings -c prod"}
	return a.OnCluster(c, func(s *cli.Session, cluster string) error {
		return cli.PrintGet(s, op.GetPushSettings(cluster), settingsView)
	})
}

func settingsView(_ *cli.Session, v api.PushSettings) term.View {
	var b strings.Builder
	section := func(title, line string) {
		if line != "" {
			fmt.Fprintf(&b, "\n%s:\n  %s\n", title, line)
		}
	}
	fmt.Fprintf(&b, "The controllers log in as %s and run the agent as %s, from %s, in mode %s.\n", v.User, v.RunAs, v.UploadDir, v.Mode)
	var jumps []string
	for _, h := range v.JumpHosts {
		jumps = append(jumps, hostText(h))
	}
	section("Jump hosts", strings.Join(jumps, ", "))
	section("Key in Vault", v.VaultKey)
	section("Public key, for authorized_keys or for your SSH CA to sign", v.PublicKey)
	section("Certificate", v.Certificate)
	section("Line for sudoers", v.SudoRule)
	section("Line for sudoers, only while `csm node push install-agent` runs", v.InstallSudoRule)
	return term.View{Text: b.String()}
}

func teardown(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "teardown", Short: "Delete a cluster's push settings with their SSH key", Args: cobra.NoArgs,
		Long: "The cluster must have no push targets.", Example: "  csm node push teardown -c prod"}
	return a.OnCluster(c, func(s *cli.Session, cluster string) error {
		return cli.SayConfirmed(s, op.DeletePushSettings(cluster),
			"deleted the push settings; remove the public key and the sudo rules from the hosts")
	})
}
