package reference

import (
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"regexp"
	"slices"
	"strings"
)

// screenCommands lists the commands of remedies by the tab of the browser that does the same. A tab is named by its path in
// controller/web/src/app/entries.ts. The longest entry that begins a command decides.
var screenCommands = map[string]string{
	"":                "doctor, status",
	"/account":        "account, user apikey, user session",
	"/system/backups": "backup",
	"/system/users":   "access report, user",
	"/tenants":        "tenant",
	"acmeDirectories": "acme",
	"applications":    "app",
	"approvals":       "approval",
	"auditEntries":    "audit export, audit search",
	"authorities":     "ca, key hsm list",
	"bundles":         "bundle",
	"certificates":    "certificate, inventory get, inventory list",
	"channels":        "notify",
	"clusters":        "cluster, gateway, migration, node, protection, rollout, rotation, why",
	"databases":       "db",
	"findings":        "compliance",
	"forecasts":       "inventory forecast",
	"jobs":            "job",
	"reports":         "report",
	"roles":           "access",
	"rules":           "certificate policy, certificate template",
	"scans":           "inventory scan",
	"trustRules":      "access trust-rule",
}

// onlyInCSM lists the commands of remedies that the browser does not offer.
const onlyInCSM = `access explain, api, app refresh, audit actions, audit checkpoint, audit keys, audit retention, ca ceremony, ca chain, ca cross-remove,
	certificate issue-offline, certificate renew, cluster join-tokens, cluster pod-rule, cluster release, cluster revoke-token, cluster trust,
	compliance settings, context, db shell, key, node push add, node push settings, node push setup, rotation set-aside, system, user directory, version`

// withoutScreen lists the commands that need no button. The browser asks for a login by itself, and only the stored replies
// of release 1.2.0 name "request".
const withoutScreen = "login, logout, request, whoami"

const noScreen = "-"

var csmCommand = regexp.MustCompile("(?:`|: )csm((?: [a-z][a-z-]*)+)")

// Screens returns the JSON object that gives the browser a tab for each reason whose remedy it can carry out. It fails for a
// command that is in none of the lists above. A reason whose remedies lead to several tabs gets none.
func Screens(root string) (string, error) {
	screenOf := map[string]string{}
	for screen, commands := range screenCommands {
		listUnder(screenOf, screen, commands)
	}
	listUnder(screenOf, noScreen, onlyInCSM+","+withoutScreen)

	var unlisted error
	found := map[string][]string{}
	err := eachCall(root, []string{"controller"}, func(_, _ string, call *ast.CallExpr) {
		reason, command := remedyOf(call)
		if command == "" {
			return
		}

		screen, isListed := longestMatch(screenOf, command)
		if !isListed {
			unlisted = errors.Join(unlisted, fmt.Errorf("screens.go does not say whether the browser offers `csm %s`", command))
		}
		found[reason] = append(found[reason], screen)
	})

	screens := map[string]string{}
	for reason, all := range found {
		if reason != "" && all[0] != noScreen && len(slices.Compact(all)) == 1 {
			screens[reason] = all[0]
		}
	}
	text, encoding := json.MarshalIndent(screens, "", "  ")
	return string(text) + "\n", errors.Join(err, unlisted, encoding)
}

func listUnder(screenOf map[string]string, screen, commands string) {
	for command := range strings.SplitSeq(commands, ",") {
		screenOf[strings.TrimSpace(command)] = screen
	}
}

func longestMatch(screenOf map[string]string, command string) (screen string, isListed bool) {
	for words := strings.Fields(command); len(words) > 0 && !isListed; words = words[:len(words)-1] {
		screen, isListed = screenOf[strings.Join(words, " ")]
	}
	return screen, isListed
}

// remedyOf returns the first command in a call of Do. reason is empty unless the fault is made in the same expression.
func remedyOf(call *ast.CallExpr) (reason, command string) {
	method, isMethod := call.Fun.(*ast.SelectorExpr)
	if !isMethod || method.Sel.Name != "Do" || len(call.Args) == 0 {
		return "", ""
	}
	match := csmCommand.FindStringSubmatch(literal(call.Args[0]))
	if match == nil {
		return "", ""
	}

	if made, isCall := method.X.(*ast.CallExpr); isCall {
		if at, isFault := map[string]int{"fault.New": 1, "fault.Wrap": 2}[nameOf(made.Fun)]; isFault {
			reason = literal(made.Args[at])
		}
	}
	if strings.Contains(reason, "…") {
		reason = ""
	}
	return reason, strings.TrimSpace(match[1])
}
