package tenantcli

import (
	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
)

func update(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "update NAME", Short: "Change the display name of a tenant", Args: cobra.ExactArgs(1),
		Example: "  csm tenant update acme --display-name 'ACME payments'"}
	displayName := c.Flags().String("display-name", "", "name for people to read")
	_ = c.MarkFlagRequired("display-name")
	return run(a, c, func(s *cli.Session, name string) error {
		return cli.PrintSend(s, op.UpdateTenant(name, api.TenantChange{DisplayName: displayName}), tenantView)
	})
}
