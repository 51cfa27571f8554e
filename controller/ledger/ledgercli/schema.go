package ledgercli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func schema(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "schema", Short: "Print the CQL that prepares a cluster for the ledger", Args: cobra.NoArgs,
		Long: "The statements create the keyspace, its tables and the controllers' role, as controller.yaml describes them.\n" +
			"A superuser runs them, and can repeat them. They set no password.",
		Example: "  csm system ledger schema > ledger.cql\n  cqlsh -f ledger.cql"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintGet(s, op.GetLedgerSchema(), func(_ *cli.Session, v api.LedgerSchema) term.View {
			return term.View{Text: strings.Join(slices.Concat(v.Keyspace, v.Role), ";\n") + ";\n"}
		})
	})
}
