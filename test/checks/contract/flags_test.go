package contract_test

import (
	"path/filepath"
	"slices"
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

func TestAFlagThatHidesAGlobalFlagIsFound(t *testing.T) {
	found := hidingFlags(parse(t, "csm\n  --key | inherited\n  --local\ncsm ca\ncsm ca import\n  --key\n  --local\ncsm-agent\n  --key\n"))
	if want := []string{"csm ca import --key"}; !slices.Equal(found, want) {
		t.Errorf("found %q, want %q", found, want)
	}
}

// hidingFlags lists the flags that a command declares although it inherits one of the same name.
func hidingFlags(commands []contract.Block) (found []string) {
	for _, parent := range commands {
		for _, flag := range parent.Members {
			if _, global := flag.Get("inherited"); !global {
				continue
			}
			for _, c := range commands {
				if _, declared := c.Member(flag.Name); declared && strings.HasPrefix(c.Name, parent.Name+" ") {
					found = append(found, c.Name+" "+flag.Name)
				}
			}
		}
	}
	return found
}
