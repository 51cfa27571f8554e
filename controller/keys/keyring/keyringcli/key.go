// Package keyringcli is `csm key`.
package keyringcli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Command is the noun key.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("key", "Encryption keys and recovery shares; HSMs and Vault",
		list(a), locations(a), rotate(a),
		shred(a), kek(a), custodians(a), recovery(a), split(), join())
}

func list(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the data encryption keys", Args: cobra.NoArgs, Example: "  csm key list",
		Long: "Each tenant has a data encryption key of its own. Every controller, and the recovery share, can open each,\nunless the tenant is bound to regions."}
	columns := []term.Column{{Name: "KEY"}, {Name: "ENCRYPTS"}, {Name: "STATE", Style: cli.StateStyle},
		{Name: "CREATED"}, {Name: "SIGNING KEYS", Right: true}, {Name: "OPENED BY", Right: true}}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintList(s, op.ListDataKeys(), columns, func(k api.DataKey) []string {
			return []string{resource.Last(k.Name), k.Scope, k.State, s.Ago(k.CreateTime), fmt.Sprint(k.Keys), fmt.Sprint(k.Recipients)}
		})
	})
}

func rotate(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "rotate [TENANT]", Short: "Replace the data encryption keys, of all tenants or of one",
		Args:    cobra.MaximumNArgs(1),
		Long:    "Requests go on meanwhile. Retired keys stay, because older content and backups need them.",
		Example: "  csm key rotate --reason yearly\n  csm key rotate acme"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		v, raw, err := cli.Send(s, op.RotateDataKeys(api.RotateDataKeysRequest{Tenant: cli.First(args), Reason: s.Reason}))
		if err != nil || s.DryRun {
			return err
		}
		note := fmt.Sprintf("%d signing keys are encrypted by new data keys", v.Resealed)
		if v.Rewrapped > 0 {
			note += fmt.Sprintf(", and %d by a newer version of Vault's transit key", v.Rewrapped)
		}
		if err := s.Print(term.View{Object: raw, Note: note}); err != nil || v.VaultProblem == "" {
			return err
		}
		return fault.New(fault.Partial, "not-rewrapped", "failed to re-encrypt the keys that Vault encrypts: %s", v.VaultProblem).
			Do("correct that, then run `csm key vault rewrap`")
	})
}
