package cli

import (
	"fmt"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// ImpactLines opens a plan. It is empty if the plan has no impact.
func ImpactLines(i *api.PlanImpact) string {
	if i == nil {
		return ""
	}
	return fmt.Sprintf("  restarts: %s\n  time:     %s\n  outage:   %s\n  clients:  %s\n", i.Restarts, i.Time, term.OneLine(i.Outage), i.Clients)
}

// screenLines is the height of the smallest terminal that people use.
const screenLines = 24

// RepeatImpact shows a plan's impact again if the plan has pushed it off the screen. It is for a plan that a person accepts by its hash.
func (s *Session) RepeatImpact(plan string, i *api.PlanImpact) {
	if i == nil || s.Machine() {
		return
	}
	if !term.Terminal(s.Out) || strings.Count(s.Fitted(plan), "\n") < screenLines {
		return
	}
	fmt.Fprint(s.Err, "\nIn short:\n"+s.Fitted(ImpactLines(i)))
}
