package mutants

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
)

var update = flag.Bool("update", false, "write the test that noticed each mutant into "+killersFile)

// killersFile names the test that noticed each mutant last, which saves the search through all tests. An outdated line only
// costs that search. `make mutants UPDATE=1` writes it.
const killersFile = "testdata/killers.txt"

// A killer is a test or subtest that fails with a mutant.
type killer struct{ dir, test string }

// killers holds the lines of killersFile, by the mutant's name.
type killers struct {
	mu     sync.Mutex
	byName map[string]killer
}

// readKillers leaves out the lines of mutants that no longer exist.
func readKillers(t *testing.T) *killers {
	text, err := os.ReadFile(killersFile)
	if err != nil {
		t.Fatal(err)
	}

	ks, names := &killers{byName: map[string]killer{}}, mutantNames()
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		if len(fields) != 3 {
			t.Fatalf("%s: got the line %q, want a mutant, a folder and a test", killersFile, line)
		}
		if slices.Contains(names, fields[0]) {
			ks.byName[fields[0]] = killer{dir: fields[1], test: fields[2]}
		}
	}
	return ks
}

func (ks *killers) of(mutant string) killer {
	ks.mu.Lock()
	defer ks.mu.Unlock()

	return ks.byName[mutant]
}

// save writes the file at once, so that an interrupted search keeps what it has found.
func (ks *killers) save(t *testing.T, mutant string, k killer) {
	ks.mu.Lock()
	defer ks.mu.Unlock()

	ks.byName[mutant] = k

	var text []byte
	for _, name := range slices.Sorted(maps.Keys(ks.byName)) {
		text = fmt.Appendln(text, name, ks.byName[name].dir, ks.byName[name].test)
	}
	if err := os.WriteFile(killersFile, text, 0o644); err != nil {
		t.Fatal(err)
	}
}
