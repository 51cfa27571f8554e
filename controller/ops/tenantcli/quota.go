package tenantcli

import (
	"fmt"
	"maps"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// limits lists each limit with its flag, its fields in a tenant's quota and usage, and its name for people.
var limits = []struct{ flag, field, usage, what string }{
	{"max-clusters", "clusters", "clusters", "clusters"},
	{"max-nodes", "nodes", "nodes", "nodes"},
	{"max-cas", "authorities", "authorities", "CAs"},
	{"max-certificates-per-day", "certificatesPerDay", "certificatesToday", "application certificates per day"},
	{"max-requests-per-second", "requestsPerSecond", "", "REST requests per second"},
}

// quotaFlags adds a flag for each limit. The returned function applies the flags that were given to a quota.
func quotaFlags(c *cobra.Command) func(old map[string]uint32) map[string]uint32 {
	values := make([]uint32, len(limits))
	for i, l := range limits {
		c.Flags().Uint32Var(&values[i], l.flag, 0, "maximum number of "+l.what+"; 0 for no limit")
	}
	return func(old map[string]uint32) map[string]uint32 {
		quota := map[string]uint32{}
		maps.Copy(quota, old)
		for i, l := range limits {
			if c.Flags().Changed(l.flag) {
				quota[l.field] = values[i]
			}
		}
		return quota
	}
}

func quotaNote(v tenantView) string {
	var lines []string
	for _, l := range limits {
		switch limit := v.Quota[l.field]; {
		case limit == 0:
		case l.usage == "":
			lines = append(lines, fmt.Sprintf("quota of %s: %d", l.what, limit))
		default:
			lines = append(lines, fmt.Sprintf("quota of %s: %d of %d used", l.what, v.Usage[l.usage], limit))
		}
	}
	return strings.Join(lines, "\n")
}

func setQuota(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "set-quota NAME", Short: "Change the quota and rate limit of a tenant", Args: cobra.ExactArgs(1),
		Long:    "Limits that you do not name stay as they are. A lower limit removes nothing. No limit applies to the renewal of nodes.",
		Example: "  csm tenant set-quota acme --max-nodes 120 --max-certificates-per-day 500\n  csm tenant set-quota acme --max-nodes 0"}
	quota := quotaFlags(c)
	return run(a, c, func(s *cli.Session, name string) error {
		if len(quota(nil)) == 0 {
			return fault.New(fault.Invalid, "usage", "no limit is named").Do("see `csm tenant set-quota --help`")
		}
		v, _, err := cli.Read[tenantView](s, name, nil)
		if err != nil {
			return err
		}
		ans, err := s.Send(cli.Call{Method: http.MethodPost, Path: "/v1/" + name + ":setQuota", Body: quota(v.Quota),
			Header: http.Header{"If-Match": {v.ETag}}})
		if err != nil || s.DryRun {
			return err
		}
		return show(s, ans.Body)
	})
}
