package tenantcli

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// limit is one field of a quota, with its flag and its name for people. used is nil for a rate.
type limit struct {
	flag, what string
	max, used  *int
}

func limitsOf(q *api.Quota, u api.Usage) []limit {
	return []limit{
		{"max-clusters", "clusters", &q.Clusters, &u.Clusters},
		{"max-nodes", "nodes", &q.Nodes, &u.Nodes},
		{"max-cas", "CAs", &q.Authorities, &u.Authorities},
		{"max-certificates-per-day", "application certificates per day", &q.CertificatesPerDay, &u.CertificatesToday},
		{"max-requests-per-second", "REST requests per second", &q.RequestsPerSecond, nil},
	}
}

// quotaFlags adds a flag for each limit. The returned function applies the flags that were given, and reports whether there were any.
func quotaFlags(c *cobra.Command) func(*api.Quota) bool {
	values := map[string]*uint32{}
	for _, l := range limitsOf(&api.Quota{}, api.Usage{}) {
		values[l.flag] = c.Flags().Uint32(l.flag, 0, "maximum number of "+l.what+"; 0 for no limit")
	}
	return func(q *api.Quota) (given bool) {
		for _, l := range limitsOf(q, api.Usage{}) {
			if c.Flags().Changed(l.flag) {
				*l.max, given = int(*values[l.flag]), true
			}
		}
		return given
	}
}

func quotaNote(v api.Tenant) string {
	var lines []string
	for _, l := range limitsOf(&v.Quota, *cmp.Or(v.Usage, &api.Usage{})) {
		switch {
		case *l.max == 0:
		case l.used == nil:
			lines = append(lines, fmt.Sprintf("quota of %s: %d", l.what, *l.max))
		default:
			lines = append(lines, fmt.Sprintf("quota of %s: %d of %d used", l.what, *l.used, *l.max))
		}
	}
	return strings.Join(lines, "\n")
}

func setQuota(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "set-quota NAME", Short: "Change the quota and rate limit of a tenant", Args: cobra.ExactArgs(1),
		Long:    "Limits that you do not name stay as they are. A lower limit removes nothing. No limit applies to the renewal of nodes.",
		Example: "  csm tenant set-quota acme --max-nodes 120 --max-certificates-per-day 500\n  csm tenant set-quota acme --max-nodes 0"}
	applyFlags := quotaFlags(c)
	return run(a, c, func(s *cli.Session, name string) error {
		if !applyFlags(&api.Quota{}) {
			return fault.New(fault.Invalid, "usage", "no limit is named").Do("see `csm tenant set-quota --help`")
		}
		v, _, err := cli.Get(s, op.GetTenant(name))
		if err != nil {
			return err
		}
		applyFlags(&v.Quota)
		return cli.PrintSend(s, op.SetTenantQuota(name, v.Quota).With(op.IfMatch(v.ETag)), tenantView)
	})
}
