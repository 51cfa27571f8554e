package systemcli

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/fleet/fleetcli"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// System returns the `csm system` command.
func System(a *cli.App) *cobra.Command {
	return cli.Group("system", "Controllers: join, remove, upgrade; drills, ledger, service level",
		systemControllers(a), systemToken(a), systemApprove(a),
		systemRemove(a), systemUnseal(a), fleetcli.FreezeCommand(a, "system", "freeze"),
		fleetcli.FreezeCommand(a, "system", "unfreeze"), systemGrace(a), systemConfirmClock(a), systemFinalize(a))
}

func systemControllers(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "controllers", Short: "List controllers, including those that ask to join", Args: cobra.NoArgs,
		Example: "  csm system controllers -o wide"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintItems(s, op.ListControllers(), 0, func(_ *cli.Session, all []api.Controller) term.View {
			return controllersView(all)
		})
	})
}

const joinCommands = `# On the new controller, as root. It needs a region, from --region or its controller.yaml:
%s
# then here, with the fingerprint that it prints:
csm system approve %s --fingerprint FINGERPRINT
`

func systemToken(a *cli.App) *cobra.Command {
	var ttl time.Duration
	var body api.CreateControllerJoinTokenRequest
	c := &cobra.Command{Use: "join-command",
		Short:   "Create a join token for a controller, and print the commands that use it",
		Args:    cobra.NoArgs,
		Example: "  csm system join-command --controller csm4\n  csm system join-command -o json | jq -r .token"}
	c.Flags().Var(duration.Flag(&ttl, time.Hour), "ttl", "token lifetime")
	c.Flags().IntVar(&body.Uses, "uses", 1, "how often the token can be used")
	c.Flags().StringVar(&body.Controller, "controller", "", "controller that may use the token")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		body.TTL = ttl.String()
		t, raw, err := cli.Send(s, op.CreateControllerJoinToken(body))
		if err != nil {
			return err
		}
		if s.DryRun || s.Machine() {
			return s.Print(term.View{Object: raw})
		}

		var flags []string
		if body.Controller != "" {
			flags = []string{"--name", body.Controller}
		}
		st, _, _ := cli.Get(s, op.GetSystem()) // the caller may not read it
		if hasNoRegions(st) {
			flags = append(flags, "--region", cli.DefaultRegion)
		}
		join := cli.ControllerJoin("csm-controller", joinPeers(st), t.CAPin, t.Token, flags...)
		return s.Print(term.View{Object: raw, Text: fmt.Sprintf(joinCommands, join, cli.Pick(body.Controller, "NAME"))})
	})
}

func hasNoRegions(st api.Status) bool {
	return len(st.Regions) == 1 && resource.Last(st.Regions[0].Name) == cli.DefaultRegion
}

// joinPeers returns the addresses of the reachable controllers.
func joinPeers(st api.Status) (peers []string) {
	for _, c := range st.Controllers {
		if c.Reachable {
			peers = append(peers, c.Address)
		}
	}
	return peers
}

func systemApprove(a *cli.App) *cobra.Command {
	var fingerprint string
	c := &cobra.Command{Use: "approve CONTROLLER", Short: "Approve a controller that asks to join",
		Args: cobra.ExactArgs(1), ValidArgsFunction: a.CompleteWith(a.ControllerNames),
		Long: "Read the fingerprint on the console of the joining controller and type it here, so that no other machine\n" +
			"can take its place.",
		Example: "  csm system approve csm4 --fingerprint 9f2c…"}
	c.Flags().StringVar(&fingerprint, "fingerprint", "", "SHA-256 of its public key, as printed on its console")
	_ = c.MarkFlagRequired("fingerprint")
	return a.Run(c, func(s *cli.Session, args []string) error {
		key, err := keyFingerprint(fingerprint)
		if err != nil {
			return err
		}
		v, raw, err := cli.Send(s, op.ApproveController(resource.Controller(args[0]), api.ApproveControllerRequest{Fingerprint: key}))
		if err != nil {
			return err
		}
		return s.PrintRaw(raw, term.View{Table: controllerTable([]api.Controller{v})})
	})
}

// keyFingerprint normalises a fingerprint. It accepts upper case, colons and the prefix "sha256:".
func keyFingerprint(given string) (string, error) {
	key := strings.ReplaceAll(strings.TrimPrefix(strings.ToLower(strings.TrimSpace(given)), "sha256:"), ":", "")
	if b, err := hex.DecodeString(key); err != nil || len(b) != sha256.Size {
		return "", fault.New(fault.Invalid, "bad-fingerprint",
			"%.80q is not the fingerprint of a key, which has 64 hexadecimal digits", given).
			Do("copy all of it from the console of the joining controller: `csm-controller join` prints it and waits there")
	}
	return key, nil
}

func systemRemove(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "remove CONTROLLER", Short: "Remove a controller permanently", Args: cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteWith(a.ControllerNames),
		Example: "  csm system remove csm4 --reason 'host is gone' --dry-run\n" +
			"  csm system remove csm4 --reason 'host is gone' --plan HASH"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		name := resource.Controller(args[0])
		request := op.RemoveController(name, api.RemoveControllerRequest{Reason: s.Reason})
		if _, _, err := cli.SendConfirmed(s, request); err != nil || s.DryRun {
			return err
		}
		return s.Print(term.View{Object: map[string]string{"name": name, "state": "removed"},
			Text: args[0] + " is removed\n"})
	})
}
