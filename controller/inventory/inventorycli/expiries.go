package inventorycli

import (
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func expiries(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "expiries", Short: "List everything that expires, and what renews it", Args: cobra.NoArgs,
		Long: "Lists CAs, identities, logins, API keys, tokens, bundles and exceptions of the system and all tenants, or with --tenant\n" +
			"those of one. -o wide shows how to renew each. `csm inventory list` shows each single certificate.",
		Example: "  csm inventory expiries\n  csm inventory expiries --renewed-by person --expires-within 90d -o wide"}
	f := c.Flags()
	f.String("kind", "", "a value of the column KIND, such as api-key")
	f.String("renewed-by", "", "csm, use (it lasts while it is in use), person, or none (it is meant to end)")
	f.String("owner", "", "an owner, such as user:ada")
	f.String("expires-within", "", "a time such as 30d; includes what has expired")
	columns := []term.Column{{Name: "KIND"}, {Name: "WHAT"}, {Name: "TENANT"}, {Name: "DATE"}, {Name: "EXPIRES"}, {Name: "LAST USED"},
		{Name: "RENEWED BY"}, {Name: "OWNER"}, {Name: "TO RENEW", Wide: true}}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		var filter []string
		for _, term := range [][2]string{{"kind", "kind="}, {"renewed-by", "renewedBy="}, {"owner", "owner="}, {"tenant", "tenant="},
			{"expires-within", "expireTime<"}} {
			if flag := s.Cmd.Flag(term[0]); flag.Changed {
				filter = append(filter, term[1]+strconv.Quote(flag.Value.String()))
			}
		}
		return cli.PrintList(s, op.ListExpiringItems().With(op.Filter(strings.Join(filter, " "))), columns, func(i api.ExpiringItem) []string {
			used := "unknown"
			if !i.LastUseTime.IsZero() {
				used = s.Ago(i.LastUseTime)
			}
			return []string{i.Kind, i.Label, resource.Segment(i.Resource, "tenants"), i.ExpireTime.Format(time.DateOnly),
				s.Ago(i.ExpireTime), used, i.RenewedBy, strings.Join(i.Owners, ", "), i.Remedy}
		})
	})
}
