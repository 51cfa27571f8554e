package reference

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

const conditionsHead = `# Conditions
<!-- Written by ~make generate~ from the declarations in the code. -->

A condition is a current problem. Its type is a stable word for scripts, for rules (~--event alert:TYPE~) and for silences.
A problem of the system or of a controller belongs to no tenant. Each view has its own word for the same severity:

| Condition, status, metrics | ~csm doctor~ | ~csm check~ | Alert |
|---|---|---|---|
| info | info | OK | info |
| warning | warning | WARNING | medium |
| error | critical | CRITICAL | high, which pages |

Advice does not change the exit code of ~csm status~. An error that an agent finds on its node is a warning until
it blocks an overdue renewal. That includes the types of newer agents, which are not listed here.

| Type | Scope | Severity | Check | Meaning |
|---|---|---|---|---|
`

// Conditions returns the page of the kinds of problems that the calling program links.
func Conditions(string) (string, error) {
	var page strings.Builder
	page.WriteString(strings.ReplaceAll(conditionsHead, "~", "`"))

	for _, k := range health.Kinds() {
		severity := strings.Join(slices.Compact([]string{k.Severity, k.Worst}), " to ")
		fmt.Fprintf(&page, "| `%s` | %s | %s | %s | %s |\n", k.Type, k.Scope, severity, k.Check, describeKind(k))
	}
	return page.String(), nil
}

func describeKind(k *health.Kind) string {
	text := k.Doc
	add := func(applies bool, sentence string) {
		if applies {
			text += " " + sentence
		}
	}

	add(k.Advice, "Advice.")
	add(k.During != 0, "CSM leaves it out while a run causes it on purpose.")
	add(k.StopsRenewal, "It is an error once a renewal is overdue.")
	add(k.WaitsFor != "", "It waits for a person with the permission `"+k.WaitsFor+"`.")
	add(k.AlertType != k.Type, "Its alert has the type `"+k.AlertType+"`.")
	add(k.HasOwnAlerts(), "The alert can be critical.")
	add(k.Alerting == health.AdvanceNotice, "As info, it is sent once as a medium alert.")
	add(k.Alerting == health.Never, "It raises no alert.")
	add(k.Runbook != "", "[Runbook](../runbooks/"+k.Runbook+".md)")
	return text
}
