package fleetcli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli/view"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Tenant is the noun tenant.
func Tenant(a *cli.App) *cobra.Command {
	return cli.Group("tenant", "Tenants, the owners of clusters", tenantGet(a), FreezeCommand(a, "tenant", "freeze"), FreezeCommand(a, "tenant", "unfreeze"))
}

type tenantView struct {
	Name, State string
	Clusters    int
	Frozen      *view.Freeze
}

func tenantGet(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "get [NAME]", Short: "Show a tenant", Args: cobra.MaximumNArgs(1), Example: "  csm tenant get\n  csm tenant get default -o json"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		v, raw, err := cli.Read[tenantView](s, resource.Tenant(cli.Pick(cli.First(args), s.Target.Tenant)), nil)
		if err != nil {
			return err
		}
		t := &ui.Table{Columns: []ui.Column{{Name: "TENANT"}, {Name: "STATE", Style: cli.StateStyle}, {Name: "CLUSTERS", Right: true}}}
		t.Add(resource.Last(v.Name), v.State, fmt.Sprint(v.Clusters))
		return s.Print(ui.View{Object: raw, Table: t, Note: s.Notes(v.Frozen, nil)})
	})
}
