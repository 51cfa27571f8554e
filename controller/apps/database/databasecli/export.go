package databasecli

import (
	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func export(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "export", Short: "Write the roles of a cluster to stdout as a roles file", Args: cobra.NoArgs,
		Long:    "Applying the file changes nothing on the cluster. It holds no passwords and no superusers.",
		Example: "  csm db export -c prod-eu > roles.yaml"}
	return inCluster(a, c, func(s *cli.Session, cluster string, _ []string) error {
		request := op.ExportDatabase(cluster, op.ExportDatabaseQuery{})
		return cli.PrintGet(s, request, func(s *cli.Session, d api.ExportedRoles) term.View {
			if len(d.File) > maxFile {
				s.Say("the file is larger than the %d KiB that apply takes; remove roles that CSM need not manage", maxFile>>10)
			}
			return term.View{Text: d.File}
		})
	})
}
