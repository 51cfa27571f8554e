// Package auditcli holds the csm commands that search, export and verify the audit log.
package auditcli

import (
	"net/url"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// entriesOf returns the request for a tenant's entries. If the tenant is bound to regions, only its own
// collection is served there. The system's still answers if those regions are down, or the tenant was deleted.
func entriesOf(s *cli.Session, tenant string) op.Request[op.Page[api.AuditEntry]] {
	if tenant == "" || tenant == "-" {
		return op.ListAuditEntries()
	}
	own := op.ListTenantAuditEntries(resource.Tenant(url.PathEscape(tenant)))
	if _, _, err := cli.Get(s, own.With(op.Paged(1, ""))); err != nil {
		return op.ListAuditEntries()
	}
	return own
}

// Command returns csm audit.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("audit", "Search, export and verify the audit log; retention, legal holds",
		searchCommand(a), actionsCommand(a),
		custodyCommand(a),
		checkpointCommand(a), keysCommand(a), proveCommand(a), exportCommand(a), verifyCommand())
}

// Events returns csm events.
func Events(a *cli.App) *cobra.Command {
	var follow bool
	var limit int
	c := &cobra.Command{Use: "events", Short: "Show recent events", Args: cobra.NoArgs,
		Long:    "Show the newest entries of the audit log. With --follow, show each change of a resource as it happens.",
		Example: "  csm events\n  csm events -f\n  csm events -f -o jsonl"}
	c.Flags().BoolVarP(&follow, "follow", "f", false, "keep running and show new events")
	c.Flags().IntVar(&limit, "limit", 20, "number of events")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		if follow {
			return s.FollowEvents()
		}
		return printEntries(s, op.ListAuditEntries(), limit)
	})
}

func actionsCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "actions", Short: "List the types of audit events", Args: cobra.NoArgs,
		Long:    "List the types of audit events, with the usual severity of each. Use them with `csm audit search --action`.",
		Example: "  csm audit actions"}
	columns := []term.Column{{Name: "ACTION"}, {Name: "SEVERITY"}, {Name: "SECURITY"}, {Name: "MEANING"}}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintList(s, op.ListAuditActions(), columns, func(x api.AuditAction) []string {
			return []string{x.Name, x.Severity, cli.YesNo(x.Security), x.Description}
		})
	})
}
