// Package pushcli is `csm push`.
package pushcli

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Command returns the `csm push` command.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("push", "Manage nodes over SSH, without an installed agent",
		setup(a), settings(a), add(a), list(a), run(a), installAgent(a), remove(a), teardown(a))
}

// inCluster runs a command in the cluster of -c or of the context.
func inCluster(a *cli.App, c *cobra.Command, do func(s *cli.Session, cluster string, args []string) error) *cobra.Command {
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
		Example: "  csm push setup -c prod --user deploy\n  csm push setup -c prod --jump ops@bastion.example.net --upload-dir /var/tmp"}
	f := c.Flags()
	texts := map[string]*string{
		"user":      f.String("user", "", "user that logs in"),
		"runAs":     f.String("run-as", "", "user that runs Cassandra, and the agent through sudo (default cassandra)"),
		"uploadDir": f.String("upload-dir", "", "folder on the hosts that holds the agent while it runs (default /tmp)"),
		"mode":      f.String("mode", "", "what the agents may do: observe, stage or manage (default manage)"),
		"vaultKey":  f.String("vault-key", "", "use the key in this secret of Vault, below push.vault"),
	}
	files := map[string]string{"identity": "privateKey", "certificate": "certificate"}
	f.String("identity", "", "use the private key in this file; - reads standard input")
	f.String("certificate", "", "file with an SSH CA's certificate for the key; '' removes it")
	newKey := f.Bool("new-key", false, "replace the key with a new one")
	jumps := f.StringSlice("jump", nil, "jump hosts in order, [USER@]HOST[:PORT]; '' removes them")
	known := knownHostsFlag(c)
	return inCluster(a, c, func(s *cli.Session, cluster string, _ []string) error {
		body := map[string]any{"newKey": *newKey}
		for field, text := range texts {
			if *text != "" {
				body[field] = *text
			}
		}
		for flag, field := range files {
			if path := f.Lookup(flag).Value.String(); path != "" {
				text, err := s.ReadInput(path)
				if err != nil {
					return err
				}
				if len(text) == 0 {
					return fault.New(fault.Invalid, "empty-file", "--%s: %s is empty", flag, path).Do("check the path")
				}
				body[field] = string(text)
			} else if f.Changed(flag) {
				body[field] = ""
			}
		}
		if f.Changed("jump") {
			hosts, err := known.hosts(s, *jumps)
			if err != nil {
				return err
			}
			body["jumpHosts"] = hosts
		}
		answer, err := s.Post(cluster+"/pushSettings:update", body)
		if err != nil || s.DryRun {
			return err
		}
		return showSettings(s, answer.Body)
	})
}

func settings(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "settings", Short: "Show a cluster's SSH user, public key and sudo rules", Args: cobra.NoArgs,
		Long: "The private key is never shown.", Example: "  csm push settings -c prod"}
	return inCluster(a, c, func(s *cli.Session, cluster string, _ []string) error {
		answer, err := s.Get(cluster+"/pushSettings", nil)
		if err != nil {
			return err
		}
		return showSettings(s, answer.Body)
	})
}

func showSettings(s *cli.Session, raw json.RawMessage) error {
	var v struct {
		User, RunAs, UploadDir, Mode     string
		VaultKey, PublicKey, Certificate string
		SudoRule, InstallSudoRule        string
		JumpHosts                        []host
	}
	if err := cli.Decode(raw, &v); err != nil {
		return err
	}
	var b strings.Builder
	section := func(title, line string) {
		if line != "" {
			fmt.Fprintf(&b, "\n%s:\n  %s\n", title, line)
		}
	}
	fmt.Fprintf(&b, "The controllers log in as %s and run the agent as %s, from %s, in mode %s.\n", v.User, v.RunAs, v.UploadDir, v.Mode)
	var jumps []string
	for _, h := range v.JumpHosts {
		jumps = append(jumps, h.String())
	}
	section("Jump hosts", strings.Join(jumps, ", "))
	section("Key in Vault", v.VaultKey)
	section("Public key, for authorized_keys or for your SSH CA to sign", v.PublicKey)
	section("Certificate", v.Certificate)
	section("Line for sudoers", v.SudoRule)
	section("Line for sudoers, only while `csm push install-agent` runs", v.InstallSudoRule)
	return s.Print(ui.View{Object: raw, Text: b.String()})
}

func teardown(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "teardown", Short: "Delete a cluster's push settings with their SSH key", Args: cobra.NoArgs,
		Long: "The cluster must have no push targets.", Example: "  csm push teardown -c prod"}
	return inCluster(a, c, func(s *cli.Session, cluster string, _ []string) error {
		_, err := s.SendConfirmed(cli.Call{Method: http.MethodDelete, Path: "/v1/" + cluster + "/pushSettings"})
		if err == nil && !s.DryRun {
			s.Say("deleted the push settings; remove the public key and the sudo rules from the hosts")
		}
		return err
	})
}
