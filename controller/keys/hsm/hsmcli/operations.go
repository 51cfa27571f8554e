package hsmcli

import (
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const operationsHelp = "Each new key and each signature is recorded with its actor, its CA and the serial number of the certificate.\n" +
	"The record of a certificate is committed before the certificate is handed out. Other operations appear within 10 seconds.\n" +
	"The name vault in place of a token lists the same for keys in Vault, of all controllers."

type operationView struct {
	Time                                      time.Time
	Operation, Key, Mechanism, Problem, Actor string
	Authority, Issuer, Object, Serial         string
	TookMs                                    float64
}

// ca is the CA as `csm ca` takes it: prod/eu-west-1. Outside of the default tenant, the tenant comes first.
func (o operationView) ca() string {
	var parts []string
	if tenant := resource.Segment(o.Authority, "tenants"); tenant != "" && tenant != resource.DefaultTenant {
		parts = append(parts, tenant)
	}
	parts = append(parts, resource.Last(o.Authority), resource.Last(o.Issuer))
	return strings.Trim(strings.Join(parts, "/"), "/")
}

func operations(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "operations TOKEN", Short: "List what a token did in the last 90 days, the newest first",
		Args: cobra.ExactArgs(1), ValidArgsFunction: a.CompleteWith(names(a)), Long: operationsHelp,
		Example: "  csm hsm operations csm1.rack-a --limit 1000\n  csm hsm operations vault"}
	var limit int
	c.Flags().IntVar(&limit, "limit", 100, "how many, at most 10000")
	return a.Run(c, func(s *cli.Session, args []string) error {
		ans, err := s.Get(path(args[0])+"/operations", url.Values{"limit": {fmt.Sprint(limit)}})
		if err != nil {
			return err
		}
		var v struct{ Items []operationView }
		if err := cli.Decode(ans.Body, &v); err != nil {
			return err
		}
		t := &ui.Table{Columns: []ui.Column{{Name: "TIME"}, {Name: "OPERATION"}, {Name: "BY"}, {Name: "CA"}, {Name: "SIGNED"},
			{Name: "KEY"}, {Name: "MECHANISM"}, {Name: "MS", Right: true}, {Name: "PROBLEM"}}}
		for _, o := range v.Items {
			t.Add(s.At(o.Time), o.Operation, o.Actor, o.ca(), strings.TrimSpace(o.Object+" "+o.Serial),
				cli.Finger(o.Key), o.Mechanism, fmt.Sprintf("%.1f", o.TookMs), o.Problem)
		}
		return s.Print(ui.View{Object: ans.Body, Table: t})
	})
}
