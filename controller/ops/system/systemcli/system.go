package systemcli

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/fleet/fleetcli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli/view"
	"github.com/cassandra-security-manager/csm/internal/duration"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// System returns the `csm system` command.
func System(a *cli.App) *cobra.Command {
	return cli.Group("system", "Controllers of the system", systemControllers(a), systemToken(a), systemApprove(a),
		systemRemove(a), systemUnseal(a), fleetcli.FreezeCommand(a, "system", "freeze"),
		fleetcli.FreezeCommand(a, "system", "unfreeze"), systemGrace(a), systemFinalize(a))
}

func systemControllers(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "controllers", Short: "List controllers, including those that ask to join", Args: cobra.NoArgs,
		Example: "  csm system controllers -o wide"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		items, raws, doc, err := cli.List[view.Controller](s, "system/controllers", nil, 0)
		if err != nil {
			return err
		}
		return s.Print(ui.View{Object: doc, Items: raws, Table: controllerTable(items)})
	})
}

const joinCommands = `# On the new controller, as root. Its /etc/csm/controller.yaml names the others as join_peers.
# Without the package, run this as the controller's user, and without runuser:
(umask 077; echo '%s' > /etc/csm/join.token) && chown csm: /etc/csm/join.token
cd /var/lib/csm && runuser -u csm -- csm-controller join --pin %s --token-file /etc/csm/join.token && systemctl start csm-controller
# then here, with the fingerprint that it prints:
csm system approve %s --fingerprint FINGERPRINT
`

func systemToken(a *cli.App) *cobra.Command {
	var ttl time.Duration
	var uses int
	var name string
	c := &cobra.Command{Use: "join-token [create]",
		Short: "Create a join token for a controller, and print the commands that use it",
		Args:  cobra.MatchAll(cobra.MaximumNArgs(1), cobra.OnlyValidArgs), ValidArgs: []string{"create"},
		Example: "  csm system join-token --controller csm4\n  csm system join-token -o json | jq -r .token"}
	c.Flags().Var(duration.Flag(&ttl, time.Hour), "ttl", "token lifetime")
	c.Flags().IntVar(&uses, "uses", 1, "how often the token can be used")
	c.Flags().StringVar(&name, "controller", "", "controller that may use the token")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		ans, err := s.Post("system/controllerJoinTokens",
			map[string]any{"ttl": ttl.String(), "uses": uses, "controller": name})
		if err != nil {
			return err
		}
		var t struct{ Token, CAPin string }
		if err := cli.Decode(ans.Body, &t); err != nil {
			return err
		}
		text := fmt.Sprintf(joinCommands, t.Token, t.CAPin, cli.Pick(name, "NAME"))
		if s.DryRun {
			text = ""
		}
		return s.Print(ui.View{Object: ans.Body, Text: text})
	})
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
		ans, err := s.Post(resource.Controller(args[0])+":approve", map[string]any{"fingerprint": key})
		if err != nil {
			return err
		}
		var v view.Controller
		if err := cli.Decode(ans.Body, &v); err != nil {
			return err
		}
		return s.Print(ui.View{Object: ans.Body, Table: controllerTable([]view.Controller{v})})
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
		if _, err := s.PostConfirmed(name+":remove", map[string]any{"reason": s.Reason}); err != nil || s.DryRun {
			return err
		}
		return s.Print(ui.View{Object: map[string]string{"name": name, "state": "removed"},
			Text: args[0] + " is removed\n"})
	})
}
