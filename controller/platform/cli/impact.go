package cli

import (
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
)

// ImpactLines opens a plan. It is empty for a controller of an earlier release.
func ImpactLines(i *api.PlanImpact) string {
	if i == nil {
		return ""
	}
	return fmt.Sprintf("  restarts: %s\n  time:     %s\n  outage:   %s\n  clients:  %s\n", i.Restarts, i.Time, ui.OneLine(i.Outage), i.Clients)
}
