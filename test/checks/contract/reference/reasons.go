package reference

import (
	"cmp"
	"errors"
	"fmt"
	"go/ast"
	"maps"
	"regexp"
	"slices"
	"strings"
)

const reasonsIntroduction = `# Reason codes
Every error has a class and a reason. The class decides the HTTP status and the exit code. The reason is a stable word for
scripts: it is the field ` + "`reason`" + ` of a REST problem, and of an error under ` + "`-o json`" +
	`. Messages may change between releases.

| Class | HTTP | Exit code | Meaning |
|---|---|---|---|
| Invalid | 400 | 2 | The request cannot succeed as it is |
| Unauthenticated | 401 | 7 | A login or a certificate is needed |
| Refused | 403 | 3 | A gate, policy or permission refused; nothing changed |
| NotFound | 404 | 4 | The resource does not exist |
| Conflict | 409 | 3 | The resource exists already, or other work holds it |
| Stale | 412 | 6 | The plan, ETag or generation is outdated |
| Exhausted | 429 | 3 | A limit or quota is reached |
| Internal | 500 | 1 | A defect, or a broken machine |
| Unavailable | 503 | 5 | Nothing was done; retry |
| Unknown | 504 | 5 | The outcome is unknown; retry with the same idempotency key |
| Partial | 207 | 8 | Only a part was done |
| Running | 202 | 9 | The work still runs |
| Differs | 200 | 10 | The command printed differences or findings |

The gates of [rollouts](../guides/rollouts.md) and [rotations](../guides/rotation.md), and [policies](../guides/templates.md), have
further codes, which their pages explain.

| Reason | Class | One of its messages |
|---|---|---|
`

var formatVerb = regexp.MustCompile(`%[-+#0-9.*\[\]]*[a-zA-Z]`)

// storedRefusals describes the fields of stored.Reasons.
var storedRefusals = map[string]struct{ class, message string }{
	"Missing": {"NotFound", "there is no …"},
	"Exists":  {"Conflict", "the … already exists"},
	"TooMany": {"Exhausted", "… has reached its limit of …"},
	"Changed": {"Stale", "… has changed since you read it"},
}

// Reasons returns the page that lists every reason for which the source creates a fault.
func Reasons(root string) (string, error) {
	classes, messages := map[string][]string{}, map[string]string{}
	err := eachCall(root, []string{"controller", "agent", "shared"}, func(_, function string, call *ast.CallExpr) {
		first, ok := map[string]int{"fault.New": 0, "fault.Wrap": 1}[function]
		if !ok {
			return
		}
		reason := literal(call.Args[first+1])
		class, named := strings.CutPrefix(nameOf(call.Args[first]), "fault.")
		if strings.Contains(reason, "…") || !named {
			return
		}
		classes[reason] = append(classes[reason], class)
		if message := formatVerb.ReplaceAllString(literal(call.Args[first+2]), "…"); len(messages[reason]) < len("… …") {
			messages[reason] = message
		}
	})
	err = errors.Join(err, eachNode(root, []string{"controller"}, func(_ string, declared *ast.CompositeLit) {
		if nameOf(declared.Type) != "stored.Reasons" {
			return
		}
		for _, element := range declared.Elts {
			field := element.(*ast.KeyValueExpr)
			reason, refusal := literal(field.Value), storedRefusals[nameOf(field.Key)]
			classes[reason], messages[reason] = append(classes[reason], refusal.class), cmp.Or(messages[reason], refusal.message)
		}
	}))
	page := reasonsIntroduction
	for _, reason := range slices.Sorted(maps.Keys(classes)) {
		slices.Sort(classes[reason])
		page += fmt.Sprintf("| `%s` | %s | %s |\n", reason, strings.Join(slices.Compact(classes[reason]), ", "), cell(messages[reason]))
	}
	return page + generated, err
}
