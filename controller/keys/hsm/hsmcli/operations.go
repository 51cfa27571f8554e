package hsmcli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

const operationsHelp = "Each new key and each signature is recorded with its actor, its CA and the serial number of the certificate.\n" +
	"The record of a certificate is committed before the certificate is handed out. Other operations appear within 10 seconds.\n" +
	"The name vault in place of a token lists the same for keys in Vault, of all controllers."

// caOf returns the CA as `csm ca` takes it: prod/eu-west-1. Outside of the default tenant, the tenant comes first.
func caOf(o api.TokenOperation) string {
	var parts []string
	if tenant := resource.Segment(o.Authority, "tenants"); tenant != "" && tenant != resource.DefaultTenant {
		parts = append(parts, tenant)
	}
	parts = append(parts, resource.Last(o.Authority), resource.Last(o.Issuer))
	return strings.Trim(strings.Join(parts, "/"), "/")
}

func operations(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "operations TOKEN", Short: "List what a token did in the last 90 days, the newest first",
		Args: cobra.ExactArgs(1), ValidArgsFunction: completeTokens(a), Long: operationsHelp,
		Example: "  csm key hsm operations csm1.rack-a --limit 1000\n  csm key hsm operations vault"}
	var limit int
	c.Flags().IntVar(&limit, "limit", 100, "how many, at most 10000")
	return a.Run(c, func(s *cli.Session, args []string) error {
		if err := s.RefuseZero("limit"); err != nil {
			return err
		}
		return cli.PrintGet(s, op.ListTokenOperations(tokenName(args[0]), op.ListTokenOperationsQuery{Limit: limit}), operationsView)
	})
}

func operationsView(s *cli.Session, v api.OperationListBody) term.View {
	t := &term.Table{Columns: []term.Column{{Name: "TIME"}, {Name: "OPERATION"}, {Name: "BY"}, {Name: "CA"}, {Name: "SIGNED"},
		{Name: "KEY"}, {Name: "MECHANISM"}, {Name: "MS", Right: true}, {Name: "PROBLEM"}}}
	for _, o := range v.Items {
		t.Add(s.At(o.Time), o.Operation, o.Actor, caOf(o), strings.TrimSpace(o.Object+" "+o.Serial),
			cli.Finger(o.Key), o.Mechanism, fmt.Sprintf("%.1f", o.TookMs), o.Problem)
	}
	return term.View{Table: t}
}
