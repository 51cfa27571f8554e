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

// A suite is the tests of one package.
type suite struct {
	dir, scratch string
	// mutants are those that it must notice, and switched those that program holds, by their index in allMutants.
	mutants, switched []int
	program           string
	tests             []string // quickest first
	built, measured   sync.Once
	// passing holds the tests that have passed without a mutant.
	passing sync.Map
}

// isKilledBy reports whether a test or subtest fails with the mutant, and only with it.
func (s *suite) isKilledBy(t *testing.T, index int, test string) bool {
	if s.firstFailure(t, s.programWith(t, index), index, patternOf(test)) == "" {
		return false
	}
	if _, hasPassed := s.passing.Load(test); hasPassed {
		return true
	}

	if err := s.command(t, s.program, patternOf(test)).Run(); err != nil {
		return false
	}
	s.passing.Store(test, true)
	return true
}

// findKiller names a test that fails with a mutant, or returns "". A quick test kills most mutants, so those run first.
func (s *suite) findKiller(t *testing.T, index int) string {
	program := s.programWith(t, index)

	s.measured.Do(func() { s.tests = s.measure(t) })
	if len(s.tests) == 0 {
		t.Fatalf("the tests of %s must pass without a mutant", s.dir)
	}

	for names := range slices.Chunk(s.tests, 8) {
		if failed := s.firstFailure(t, program, index, "^("+strings.Join(names, "|")+")$"); failed != "" {
			return failed
		}
	}
	return ""
}

var (
	failedTest  = regexp.MustCompile(`(?m)^ *--- FAIL: (\S+)`)
	startedTest = regexp.MustCompile(`(?m)^=== (?:RUN|CONT) +(\S+)`)
)

// firstFailure runs some tests with a mutant. It returns the innermost subtest of the first failure, or "" if all pass.
func (s *suite) firstFailure(t *testing.T, program string, index int, pattern string) (name string) {
	c := s.command(t, program, pattern)
	c.Env = append(c.Env, fmt.Sprint(switchVariable, "=", index))

	out, err := c.CombinedOutput()
	if err == nil {
		return ""
	}

	for _, failure := range failedTest.FindAllSubmatch(out, -1) {
		if name == "" || bytes.HasPrefix(failure[1], []byte(name+"/")) {
			name = string(failure[1])
		}
	}
	if name != "" {
		return name
	}

	// A timeout, or a panic in another goroutine, names no test.
	started := startedTest.FindAllSubmatch(out, -1)
	if len(started) == 0 || !bytes.Contains(out, []byte("\npanic: ")) {
		t.Fatalf("no test failed, but their program did: %v\n%s", err, out)
	}
	return string(started[len(started)-1][1])
}

// programWith returns a program of the tests that holds the mutant.
func (s *suite) programWith(t *testing.T, index int) string {
	s.built.Do(func() {
		sources, switched := withSwitches(t, s.mutants)
		s.program, s.switched = s.compile(t, s.scratch, sources), switched
	})
	if s.program == "" {
		t.Fatalf("the tests of %s must compile", s.dir)
	}
	if slices.Contains(s.switched, index) {
		return s.program
	}

	source, err := allMutants[index].source()
	if err != nil {
		t.Fatal(err)
	}
	return s.compile(t, t.TempDir(), map[string][]byte{allMutants[index].file: source})
}

// measure runs the tests without a mutant and returns their names, quickest first.
func (s *suite) measure(t *testing.T) []string {
	list, err := exec.CommandContext(t.Context(), s.program, "-test.list", "^Test").Output()
	if err != nil {
		t.Fatal(err)
	}

	names := strings.Fields(string(list))
	costs := map[string]time.Duration{}
	for _, name := range names {
		c := s.command(t, s.program, patternOf(name))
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

// patternOf returns the pattern that selects only this test or subtest.
func patternOf(test string) string {
	return "^" + strings.ReplaceAll(regexp.QuoteMeta(test), "/", "$/^") + "$"
}

// command runs some tests in the quick tier, also under `make test-full`. The timeout kills a mutant that makes them hang.
func (s *suite) command(t *testing.T, program, pattern string) *exec.Cmd {
	c := exec.CommandContext(t.Context(), program, "-test.v", "-test.short", "-test.failfast", "-test.timeout=10m", "-test.run="+pattern)
	c.Dir = filepath.Join(repository, s.dir)
	c.Env = append(os.Environ(), tier.Variable+"=", "GOGC=400", "RAPID_SEED=1", "RAPID_SHRINKTIME=0s", "RAPID_NOFAILFILE=true")
	return c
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
