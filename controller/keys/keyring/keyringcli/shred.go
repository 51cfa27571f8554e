package keyringcli

import (
	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func shred(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "shred TENANT", Short: "Destroy the data encryption keys of a tenant, for good", Args: cobra.ExactArgs(1),
		Long: "The tenant's keys that are encrypted in the state can never be used again, not even with the recovery share.\n" +
			"Backups that were made before can still open them: delete those too.\n" +
			"Keys in an HSM or in Vault are not destroyed, and their CAs go on signing. The plan names them.",
		Example: "  csm key shred acme --reason \"contract ended\" --dry-run"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		_, _, err := cli.SendConfirmed(s, op.ShredTenant(resource.Tenant(args[0]), api.ShredTenantRequest{Reason: s.Reason}))
		return err
	})
}
