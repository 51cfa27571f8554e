// Package vaultcli is `csm key vault`.
package vaultcli

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Command is the noun vault.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("vault", "HashiCorp Vault or OpenBao, as the controllers use it", status(a), test(a), rewrap(a))
}

func status(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "status", Short: "Show whether each controller can use Vault", Args: cobra.NoArgs,
		Long: "Each controller checks Vault about every 15 seconds. `csm key vault test` checks now.", Example: "  csm key vault status"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		items, raws, doc, err := cli.List(s, op.ListVaults(), 0)
		if err != nil {
			return err
		}
		t := &term.Table{Columns: []term.Column{{Name: "CONTROLLER"}, {Name: "STATE", Style: cli.StateStyle}, {Name: "SINCE"}, {Name: "LOGIN"},
			{Name: "TOKEN EXPIRES"}, {Name: "PROBLEM"}, {Name: "ADDRESS", Wide: true}}}
		note := ""
		if len(items) == 0 {
			note = "no controller has a Vault: see vault.address in controller.yaml"
		}
		for _, v := range items {
			t.Add(resource.Last(v.Name), v.State, s.Ago(v.StateTime), v.LoginMethod, s.Ago(v.TokenExpireTime), v.Problem, v.Address)
			note = cmp.Or(note, v.Remedy)
		}
		return s.Print(term.View{Object: doc, Items: raws, Table: t, Note: note})
	})
}

// checkView is a check in the command's output, which covers several controllers.
type checkView struct {
	Controller string `json:"controller"`
	Check      string `json:"check"`
	Subject    string `json:"subject,omitempty"`
	Problem    string `json:"problem,omitempty"`
	Remedy     string `json:"remedy,omitempty"`
}

func test(a *cli.App) *cobra.Command {
	var retry bool
	c := &cobra.Command{Use: "test [CONTROLLER]", Short: "Try the login, the seal and the keys of the active CAs in Vault",
		Long: "Tests all controllers, or one. Each key signs a fixed text or is decrypted. Exits with 1 if a check fails.",
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: a.CompleteWith(a.ControllerNames),
		Example: "  csm key vault test\n  csm key vault test csm1 --retry-login"}
	c.Flags().BoolVar(&retry, "retry-login", false, "send a secret ID once more that Vault has refused")
	return a.Run(c, func(s *cli.Session, args []string) error {
		if retry && len(args) == 0 {
			return fault.New(fault.Invalid, "one-controller",
				"--retry-login needs a controller, because each failed login counts towards Vault's lock").
				Do("name one: csm key vault test CONTROLLER --retry-login")
		}
		checks, err := runTests(s, args, retry)
		if err != nil || s.DryRun {
			return err
		}
		t := &term.Table{Columns: []term.Column{{Name: "CONTROLLER"}, {Name: "CHECK"}, {Name: "OF"}, {Name: "PASSED", Style: cli.StateStyle},
			{Name: "PROBLEM"}}}
		var failed []checkView
		for _, c := range checks {
			t.Add(c.Controller, c.Check, cli.Short(c.Subject), cli.YesNo(c.Problem == ""), c.Problem)
			if c.Problem != "" {
				failed = append(failed, c)
			}
		}
		if err := s.Print(term.View{Object: map[string]any{"passed": len(failed) == 0, "checks": checks}, Table: t}); err != nil {
			return err
		}
		if len(failed) > 0 {
			return fault.New(fault.Internal, "vault-test", "%d of %d checks failed", len(failed), len(checks)).Do("%s", failed[0].Remedy)
		}
		return nil
	})
}

// runTests tests the named controller, or all. Among several, one that does not answer is a failed check.
func runTests(s *cli.Session, named []string, retry bool) (checks []checkView, err error) {
	controllers := named
	if len(named) == 0 {
		all, _, _, err := cli.List(s, op.ListVaults(), 0)
		if err != nil {
			return nil, err
		}
		if len(all) == 0 {
			return nil, fault.New(fault.NotFound, "no-vault", "no controller has a Vault").Do("set vault.address in controller.yaml")
		}
		for _, v := range all {
			controllers = append(controllers, v.Name)
		}
	}
	for _, name := range controllers {
		name = resource.Last(name)
		result, _, err := cli.Send(s, op.TestVault("system/vaults/"+name, api.TestVaultRequest{RetryLogin: retry}))
		if f := fault.From(err); f != nil && len(controllers) > 1 && f.Code == fault.Unavailable {
			result.Checks = []api.VaultCheck{{Check: "controller", Problem: f.Message, Remedy: f.Remedy}}
		} else if err != nil {
			return nil, err
		}
		for _, c := range result.Checks {
			checks = append(checks, checkView{Controller: name, Check: c.Check, Subject: c.Subject, Problem: c.Problem, Remedy: c.Remedy})
		}
	}
	return checks, nil
}

func rewrap(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "rewrap", Short: "Re-encrypt all that Vault encrypts with the newest versions of its transit keys",
		Long: "Run it after you rotated a transit key. It covers the key-encryption key of each controller and the post-quantum keys of CAs.\n" +
			"All controllers must run. --dry-run shows the versions in use.",
		Args: cobra.NoArgs, Example: "  vault write -f transit/keys/csm-seal/rotate\n  csm key vault rewrap --reason yearly"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		result, raw, err := cli.Send(s, op.RewrapVaults(api.RewrapVaultsRequest{Reason: s.Reason}))
		if err != nil {
			return err
		}
		version := func(n int) string {
			if n == 0 {
				return ""
			}
			return fmt.Sprint(n)
		}
		t := &term.Table{Columns: []term.Column{{Name: "KEY"}, {Name: "ENCRYPTED BY"}, {Name: "PREVIOUS", Right: true},
			{Name: "VERSION", Right: true}, {Name: "PROBLEM"}}}
		var failed []api.Rewrapped
		for _, r := range result.Items {
			t.Add(r.Name, r.TransitKey, version(r.PreviousVersion), version(r.Version), r.Problem)
			if r.Problem != "" {
				failed = append(failed, r)
			}
		}
		view := term.View{Object: raw, Table: t}
		if len(failed) == 0 && !s.DryRun {
			view.Note = retirement(result.Items)
		}
		if err := s.Print(view); err != nil || len(failed) == 0 {
			return err
		}
		return fault.New(fault.Partial, "not-rewrapped", "%d of %d keys may still need an old version: retire none",
			len(failed), len(result.Items)).
			Do("%s", cmp.Or(failed[0].Remedy, "correct the problems above, then run the command again"))
	})
}

// retirement returns the commands that retire the versions that no item needs.
func retirement(items []api.Rewrapped) string {
	if len(items) == 0 {
		return "Vault encrypts nothing for CSM"
	}
	oldest := map[string]int{}
	for _, r := range items {
		oldest[r.TransitKey] = min(r.Version, cmp.Or(oldest[r.TransitKey], r.Version))
	}
	lines := []string{"Earlier backups still need the old versions. Make a new one with `csm backup create`, then retire them:"}
	for _, key := range slices.Sorted(maps.Keys(oldest)) {
		if oldest[key] > 1 {
			lines = append(lines, fmt.Sprintf("  vault write %s/config min_decryption_version=%d", key, oldest[key]))
		}
	}
	if len(lines) == 1 {
		return "the transit keys were never rotated: there is no version to retire"
	}
	return strings.Join(lines, "\n")
}
