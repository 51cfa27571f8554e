// Package commandcheck proves that every command of csm has succeeded in a test.
//
// Tests record each command line that ends with exit code 0. After a complete run, the test program fails if it is
// responsible for a command that was not recorded. The tests of controller/cmd/csm/commands are responsible for all
// commands but those in byTest.
package commandcheck

import (
	"flag"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// byTest lists the commands that need Cassandra or another program, by the test in test/e2e that runs them.
var byTest = map[string][]string{
	"TestTheLedgerGuide":               {"system ledger migrate", "system ledger verify"},
	"TestADrillOnARingOfOnesOwn":       {"system drill run rotation"},
	"TestTheRunbooksOfTheControlPlane": {"certificate issue-offline"},
}

var (
	mu        sync.Mutex
	succeeded [][]string
)

// Record notes that csm has ended with exit code 0 for these arguments.
func Record(args []string) {
	mu.Lock()
	defer mu.Unlock()
	succeeded = append(succeeded, slices.Clone(args))
}

// RunInProcess runs the tests and returns their exit code. all has each command of csm, such as "node list".
func RunInProcess(m *testing.M, all []string) int {
	for _, elsewhere := range byTest {
		all = slices.DeleteFunc(all, func(command string) bool { return slices.Contains(elsewhere, command) })
	}
	return run(m, all, ranAllTests)
}

// RunSuite runs the tests of a folder of test/e2e and returns their exit code. In the full tier, the commands of the named
// test are checked after a complete run, and after a run of that test alone.
func RunSuite(m *testing.M, test string) int {
	if flag.Parse(); testing.Short() || !tier.IsFull() {
		return m.Run()
	}
	return run(m, byTest[test], func() bool { return ranAllTests() || flag.Lookup("test.run").Value.String() == "^"+test+"$" })
}

func run(m *testing.M, commands []string, isComplete func() bool) int {
	if code := m.Run(); code != 0 || !isComplete() {
		return code
	}
	mu.Lock()
	defer mu.Unlock()
	if left := missing(commands, succeeded); len(left) > 0 {
		fmt.Printf("FAIL: no test runs these commands to exit code 0:\n\tcsm %s\n", strings.Join(left, "\n\tcsm "))
		return 1
	}
	return 0
}

func ranAllTests() bool {
	filtered := slices.ContainsFunc([]string{"test.run", "test.skip", "test.list"},
		func(name string) bool { return flag.Lookup(name).Value.String() != "" })
	return !filtered && runtime.GOOS == "linux" // some tests are built only there
}

// missing returns the commands that no line has run. A line runs the longest command that it starts with, unless it
// only asks for help or for a plan.
func missing(commands []string, lines [][]string) []string {
	left := slices.Clone(commands)
	for _, args := range lines {
		if slices.ContainsFunc(args, preventsWork) {
			continue
		}
		for n := len(args); n > 0; n-- {
			if command := strings.Join(args[:n], " "); slices.Contains(commands, command) {
				left = slices.DeleteFunc(left, func(c string) bool { return c == command })
				break
			}
		}
	}
	return left
}

func preventsWork(arg string) bool {
	name, _, _ := strings.Cut(arg, "=")
	return name == "--help" || name == "-h" || name == "--dry-run"
}
