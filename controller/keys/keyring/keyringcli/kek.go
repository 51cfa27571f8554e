package keyringcli

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func kek(a *cli.App) *cobra.Command {
	return cli.Group("kek", "Key-encryption keys: one key pair for each controller, and that of the recovery share",
		kekList(a), kekRotate(a))
}

func kekList(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the key-encryption keys, what opens each, and which controllers are sealed",
		Args: cobra.NoArgs, Example: "  csm key kek list\n  csm key kek list -o wide"}
	return a.Run(c, func(s *cli.Session, _ []string) error { return printKEKs(s, "") })
}

func printKEKs(s *cli.Session, note string) error {
	items, raws, doc, err := cli.List(s, op.ListKeks(), 0)
	if err != nil {
		return err
	}
	t := &term.Table{Columns: []term.Column{{Name: "CONTROLLER"}, {Name: "STATE", Style: cli.StateStyle}, {Name: "OPENED BY"},
		{Name: "SHARES", Right: true}, {Name: "SHARE SET"}, {Name: "REPLACED"}, {Name: "PROBLEM"}, {Name: "PUBLIC KEY SHA256", Wide: true}}}
	for _, k := range items {
		shares, replaced := "", ""
		if k.Need > 0 {
			shares = fmt.Sprintf("%d of %d", k.Have, k.Need)
		}
		switch {
		case k.Rotating:
			replaced = "under way"
		case !k.RotateTime.IsZero():
			replaced = s.Ago(k.RotateTime)
		}
		t.Add(resource.Last(k.Name), k.State, strings.Join(k.Seals, ", "), shares, set(k.Custodians), replaced, k.Problem, k.SHA256)
	}
	return s.Print(term.View{Object: doc, Items: raws, Table: t, Note: note})
}

// set is the name of a set of shares as people compare it.
func set(id string) string { return id[:min(len(id), 8)] }

func kekRotate(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "rotate [CONTROLLER...]", Short: "Replace the key-encryption keys, of all controllers or of some",
		ValidArgsFunction: a.CompleteWith(a.ControllerNames),
		Long: "Each controller makes a new key pair, every data encryption key is encrypted to it, and the controller forgets the old pair. Requests go on meanwhile. A controller\n" +
			"that is sealed or stopped does it later. Backups that exist open with the recovery share only afterwards.",
		Example: "  csm key kek rotate --reason yearly --wait\n  csm key kek rotate csm1"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		if _, _, err := cli.Send(s, op.RotateKeks(api.RotateKeksRequest{Controllers: args, Reason: s.Reason})); err != nil || s.DryRun {
			return err
		}
		if s.Wait {
			err := await(s, "still to replace its key", func(k api.KEK) bool {
				return !k.Rotating || len(args) > 0 && !slices.Contains(args, resource.Last(k.Name))
			})
			if err != nil {
				return err
			}
		}
		return printKEKs(s, "")
	})
}

// await polls the keys until the condition holds or --timeout has passed.
func await(s *cli.Session, what string, so func(api.KEK) bool) error {
	ctx, cancel := s.Global.Context(s.Cmd.Context())
	defer cancel()
	said := ""
	for {
		items, _, _, err := cli.List(s, op.ListKeks(), 0)
		if err != nil && !fault.Is(err, fault.Unavailable) {
			return err
		}
		var left []string
		for _, k := range items {
			if !so(k) {
				left = append(left, strings.TrimSpace(resource.Last(k.Name)+" "+k.Problem))
			}
		}
		if err == nil && len(left) == 0 {
			return nil
		}
		if now := strings.Join(left, ", "); now != said {
			s.Say("%s: %s", what, now)
			said = now
		}
		select {
		case <-ctx.Done():
			if s.Cmd.Context().Err() != nil {
				return s.Cmd.Context().Err()
			}
			return fault.New(fault.Running, "still-running", "%s: %s", what, said).
				Do("it goes on without this command; see `csm key kek list`")
		case <-time.After(300 * time.Millisecond):
		}
	}
}
