//go:build components

package contract_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/test/checks/contract"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
)

// presentCommands describes the commands of all three programs.
func presentCommands(t *testing.T) []contract.Block {
	t.Helper()
	if err := programs.DependOnSources(root); err != nil {
		t.Fatal(err)
	}
	tree, err := filepath.Abs(root)
	if err != nil {
		t.Fatal(err)
	}
	now, err := contract.Describe(tree, tree)
	if err != nil {
		t.Fatal(err)
	}
	return parse(t, now["commands.txt"])
}

func TestEveryDurationFlagTakesDays(t *testing.T) {
	durations := 0
	for _, c := range presentCommands(t) {
		for _, flag := range c.Members {
			if takes, _ := flag.Get("takes"); strings.Contains(takes, "duration") {
				durations++
				if !strings.Contains(takes, "days") {
					t.Errorf("%s %s refuses days: declare it with duration.Flag", c.Name, flag.Name)
				}
			}
		}
	}
	if durations == 0 {
		t.Error("found no duration flag")
	}
}

// A local flag with the name of a global one takes the global meaning away from that command. The comparison with a
// release cannot see this, because the command still accepts the flag.
func TestNoFlagHidesAGlobalFlag(t *testing.T) {
	for _, flag := range hidingFlags(presentCommands(t)) {
		t.Errorf("%s hides a global flag: give it a name of its own", flag)
	}
}

func TestOneWordHasOneMeaning(t *testing.T) {
	check := func(parent, word string) {
		if problem := judgeWord(parent, word); problem != "" {
			t.Errorf("%s %s: %s", parent, word, problem)
		}
	}
	for _, c := range presentCommands(t) {
		if i := strings.LastIndex(c.Name, " "); i > 0 && !strings.Contains(c.Name, " completion") {
			check(c.Name[:i], c.Name[i+1:])
		}
		for _, flag := range c.Members {
			check(c.Name, flag.Name)
		}
	}
}
