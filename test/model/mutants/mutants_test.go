// Package mutants takes each safety check out of the code in turn, and expects a test to notice.
package mutants

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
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

	known, names := readKillers(t), mutantNames()
	suites := map[string]*suite{}
	for index, m := range allMutants {
		if !wanted(t, m.file, numberInFile(index)) {
			continue
		}
		for _, dir := range m.testedBy() {
			suites[dir] = cmp.Or(suites[dir], &suite{dir: dir, scratch: t.TempDir()})
			suites[dir].mutants = append(suites[dir].mutants, index)
		}

		name := names[index]
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			found := kill(t, index, suites, known.of(name))
			t.Logf("killed by %s", found.test)
			if *update {
				known.save(t, name, found)
			}
		})
	}
	if len(suites) == 0 {
		t.Errorf("CSM_TEST_MUTANTS=%s selects no mutant", mutantOnly)
	}
}

// mutantNames names each of allMutants by its file and its number there.
func mutantNames() (names []string) {
	for index, m := range allMutants {
		names = append(names, fmt.Sprintf("%s:%d", m.file, numberInFile(index)))
	}
	return names
}

// numberInFile counts the earlier mutants of the same file.
func numberInFile(index int) (number int) {
	for _, earlier := range allMutants[:index] {
		if earlier.file == allMutants[index].file {
			number++
		}
	}
	return number
}

// kill returns a test that notices a mutant. It tries the last one first.
func kill(t *testing.T, index int, suites map[string]*suite, last killer) killer {
	m := allMutants[index]
	if slices.Contains(m.testedBy(), last.dir) && suites[last.dir].isKilledBy(t, index, last.test) {
		return last
	}

	for _, dir := range m.testedBy() {
		if test := suites[dir].findKiller(t, index); test != "" {
			return killer{dir: dir, test: test}
		}
	}

	t.Fatalf("no test notices that\n\t%s\nhas become\n\t%s", m.old, m.new)
	return killer{}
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
