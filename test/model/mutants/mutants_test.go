// Package mutants takes each safety check out of the code in turn, and expects a test to notice.
package mutants

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// repository is the root of the checkout.
const repository = "../../.."

// mutant is a gate of the code that is taken out: once, in one file.
type mutant struct{ file, old, new string }

var allMutants = slices.Concat(mutants, restartMutants, migrationMutants)

var mutantOnly = os.Getenv("CSM_TEST_MUTANTS") // "all", or a part of a file's path; with ":3-9", only these of the file's

// wanted reports whether the k-th mutant of its file is to be run.
func wanted(t *testing.T, file string, k int) bool {
	part, bounds, some := strings.Cut(mutantOnly, ":")
	if mutantOnly != "all" && !strings.Contains(file, part) {
		return false
	}
	if !some {
		return true
	}
	var first, last int
	if n, err := fmt.Sscanf(bounds, "%d-%d", &first, &last); n != 2 || err != nil {
		t.Fatalf("CSM_TEST_MUTANTS=%s: write it like gate.go:3-9", mutantOnly)
	}
	return first <= k && k <= last
}

// make test runs this, so that a change to a gate updates its mutant too.
func TestMutatedTextsExist(t *testing.T) {
	for _, m := range allMutants {
		if _, err := m.source(); err != nil {
			t.Error(err)
		}
	}
}

// TestMutants runs the tests of a package on each of its mutants, through an overlay: nothing in the tree changes.
// A mutant that no test notices is a failure.
func TestMutants(t *testing.T) {
	if mutantOnly == "" {
		t.Skip("runs with make mutants")
	}
	suites := map[string]*suite{}
	number := map[string]int{}
	for index, m := range allMutants {
		k := number[m.file]
		number[m.file]++
		if !wanted(t, m.file, k) {
			continue
		}
		for _, dir := range m.testedBy() {
			suites[dir] = cmp.Or(suites[dir], &suite{dir: dir, scratch: t.TempDir()})
			suites[dir].mutants = append(suites[dir].mutants, index)
		}
		t.Run(fmt.Sprintf("%s:%d", m.file, k), func(t *testing.T) {
			t.Parallel()
			for _, dir := range m.testedBy() {
				if name := suites[dir].killer(t, index); name != "" {
					t.Logf("killed by %s", name)
					return
				}
			}
			t.Errorf("no test notices that\n\t%s\nhas become\n\t%s", m.old, m.new)
		})
	}
	if len(suites) == 0 {
		t.Errorf("CSM_TEST_MUTANTS=%s selects no mutant", mutantOnly)
	}
}

// testedBy returns the folders of the packages whose tests must notice m.
func (m mutant) testedBy() []string {
	switch dir := filepath.Dir(m.file); filepath.Base(dir) {
	case "move":
		return []string{"controller/fleet"}
	case "migration":
		return []string{dir, "test/model/securing"}
	case "ring":
		return []string{dir, "controller/fleet"}
	default:
		return []string{dir}
	}
}

func (m mutant) source() ([]byte, error) {
	before, err := os.ReadFile(filepath.Join(repository, m.file))
	if err != nil {
		return nil, err
	}
	if n := bytes.Count(before, []byte(m.old)); n != 1 {
		return nil, fmt.Errorf("%s has %d times\n\t%s", m.file, n, m.old)
	}
	return bytes.Replace(before, []byte(m.old), []byte(m.new), 1), nil
}

// overlay writes the file for go's -overlay flag and returns its path.
func overlay(t *testing.T, sources map[string][]byte) string {
	dir, replaced := t.TempDir(), map[string]string{}
	for file, source := range sources {
		replaced[file] = filepath.Join(dir, fmt.Sprint(len(replaced), ".go"))
		if err := os.WriteFile(replaced[file], source, 0o644); err != nil {
			t.Fatal(err)
		}
	}

	path := filepath.Join(dir, "overlay.json")
	list, err := json.Marshal(map[string]map[string]string{"Replace": replaced})
	if err := errors.Join(err, os.WriteFile(path, list, 0o644)); err != nil {
		t.Fatal(err)
	}
	return path
}

// suite is the tests of one package.
type suite struct {
	dir, scratch string
	// mutants are those that it must notice, and switched those that program holds, by their index in allMutants.
	mutants, switched []int
	program           string
	once              sync.Once
	tests             []string // quickest first
}

var failedTest = regexp.MustCompile(`(?m)^--- FAIL: (\w+)|^(panic: .*)`)

// killer names a test that fails with a mutant, or returns "". A quick test kills most mutants, so those run first.
func (s *suite) killer(t *testing.T, index int) string {
	s.once.Do(func() { s.tests = s.measure(t) })
	if len(s.tests) == 0 {
		t.Fatalf("the tests of %s must pass without a mutant", s.dir)
	}

	program := s.program
	if m := allMutants[index]; !slices.Contains(s.switched, index) {
		source, err := m.source()
		if err != nil {
			t.Fatal(err)
		}
		program = s.compile(t, t.TempDir(), map[string][]byte{m.file: source})
	}

	for names := range slices.Chunk(s.tests, 8) {
		c := s.command(t, program, names...)
		c.Env = append(c.Env, fmt.Sprint(switchVariable, "=", index))
		out, err := c.CombinedOutput()
		if err == nil {
			continue
		}
		found := failedTest.FindStringSubmatch(string(out))
		if found == nil {
			t.Fatalf("no test failed, but their program did: %v\n%s", err, out)
		}
		return found[1] + found[2]
	}
	return ""
}

// measure runs the tests without a mutant and returns their names, quickest first.
func (s *suite) measure(t *testing.T) []string {
	sources, switched := withSwitches(t, s.mutants)
	program := s.compile(t, s.scratch, sources)
	s.program, s.switched = program, switched

	list, err := exec.CommandContext(t.Context(), program, "-test.list", "^Test").Output()
	if err != nil {
		t.Fatal(err)
	}
	names := strings.Fields(string(list))
	costs := map[string]time.Duration{}
	for _, name := range names {
		c := s.command(t, program, name)
		if out, err := c.CombinedOutput(); err != nil {
			t.Fatalf("%s fails without a mutant: %v\n%s", name, err, out)
		}
		costs[name] = c.ProcessState.UserTime()
	}
	slices.SortFunc(names, func(a, b string) int { return cmp.Compare(costs[a], costs[b]) })
	return names
}

// compile builds the suite's test program with other sources for some files, and returns its path.
func (s *suite) compile(t *testing.T, dir string, sources map[string][]byte) string {
	program := filepath.Join(dir, "suite.test")
	args := []string{"test", "-c", "-vet=off", "-ldflags=-s -w", "-gcflags=-l", "-o", program, "-overlay", overlay(t, sources), "./" + s.dir}
	c := exec.CommandContext(t.Context(), "go", args...)
	c.Dir, c.Env = repository, append(os.Environ(), "GOGC=400")
	if out, err := c.CombinedOutput(); err != nil {
		t.Fatalf("compile %s: %v\n%s", s.dir, err, out)
	}
	return program
}

// command runs the named tests in the quick tier, also under `make test-full`. The timeout kills a mutant that makes them hang.
func (s *suite) command(t *testing.T, program string, names ...string) *exec.Cmd {
	c := exec.CommandContext(t.Context(), program, "-test.short", "-test.failfast", "-test.timeout=10m", "-test.run=^("+strings.Join(names, "|")+")$")
	c.Dir = filepath.Join(repository, s.dir)
	c.Env = append(os.Environ(), tier.Variable+"=", "GOGC=400", "RAPID_SEED=1", "RAPID_SHRINKTIME=0s", "RAPID_NOFAILFILE=true")
	return c
}
