package cause

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

var quotedCommand = regexp.MustCompile("`(csm [^`]*)`")

// commandsIn returns the commands of all remedies, after a rewrite of their templates.
func commandsIn(rewrite func(string) string) []string {
	found := map[string]bool{}
	for _, e := range catalogue {
		for _, match := range quotedCommand.FindAllStringSubmatch(rewrite(e.remedy), -1) {
			found[match[1]] = true
		}
	}
	return slices.Sorted(maps.Keys(found))
}

func TestOnlyTheseCommandsStayOnTheScreen(t *testing.T) {
	want := []string{
		"csm backup resume",
		"csm bundle renew {cluster}-medusa --jmx --out {cluster}-medusa.zip --replace",
		"csm ca cross-remove {others} {except} --reason REASON",
		"csm ca csr {name} --cross",
		"csm ca orders {name}",
		"csm cluster health",
		"csm cluster health {cluster} --ask",
		"csm cluster join-command NODE --rejoin",
		"csm cluster secure {cluster} --app medusa",
		"csm cluster secure {cluster} --skip {others}",
		"csm cluster trust remove-anchor",
		"csm migration plan --manifest FILE --out-dir DIR",
		"csm migration resume --restart NODE --reason ...",
		"csm migration resume --restart {id} --reason ...",
		"csm node cycle-links {name}",
		"csm rotation plan --internode --emergency",
		"csm rotation resume --except streams --reason ...",
		"csm rotation set-aside {name} --reason ...",
		"csm status",
	}

	// The browser does not rotate the system's own CA.
	got := slices.DeleteFunc(commandsIn(forScreen.Replace), func(line string) bool { return strings.Contains(line, "system") })
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("give a new command its words in onScreen, or list it here (-want +got):\n%s", diff)
	}
}

func TestEveryWordingForTheScreenIsUsed(t *testing.T) {
	all := commandsIn(func(template string) string { return template })
	for command := range onScreen {
		if !slices.Contains(all, command) {
			t.Errorf("no remedy has %q", command)
		}
	}
}

func TestAScreenRemedyNamesButtonsAndLeavesTheFieldsAlone(t *testing.T) {
	for want, c := range map[string]Cause{
		"correct the cause, then “Resume”; or “Go back”": {Code: MigrationHalted},
		"choose “Resume”":                         {Code: MigrationPaused},
		"run `csm migration status -c prod -T a`": {Code: NodeObstacle, Advice: "run `csm migration status`"},
	} {
		if got := c.ScreenRemedy(cluster); got != want {
			t.Errorf("%s: got %q, want %q", c.Code, got, want)
		}
	}
}
