package alert

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

// observeLimit keeps a slow health check from delaying a list of alerts, which people need most in an outage.
const observeLimit = 2 * time.Second

// Commands returns the commands of the alerts' remedies, by the alerts' names. An alert stores only a text, so it gets the command
// of a present condition with that same remedy. It has none if its conditions have ended, or cannot be observed in time.
func Commands(ctx context.Context, all []Alert, observe func(context.Context) (health.Observation, error)) map[string]*health.RemedyCommand {
	var groups map[string]conditionGroup
	if slices.ContainsFunc(all, func(a Alert) bool { return !health.KindOf(a.Type).HasOwnAlerts() }) {
		ctx, cancel := context.WithTimeout(ctx, observeLimit)
		defer cancel()

		seen, _ := observe(ctx) // a part is better than nothing, and the leader reports the failure as an alert
		groups = groupConditions(seen)
	}

	commands := map[string]*health.RemedyCommand{}
	for _, a := range all {
		if a.Type == ServedExpiry {
			commands[a.Name] = health.OpenScans.Command(a.Resource, "csm inventory scan run SCAN")
		}

		conditions := groups[a.Name].conditions
		if i := slices.IndexFunc(conditions, func(c health.Condition) bool { return fit(c.Remedy, maxText) == a.Remedy }); i >= 0 {
			commands[a.Name] = conditions[i].Command
		}
	}
	return commands
}
