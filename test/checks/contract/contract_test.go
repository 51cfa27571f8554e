//go:build linux

package contract_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/test/checks/contract"
	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
)

const root = "../../.."

// TestThePromisesOfEachReleaseAreKept fails when a script or program written against a release would stop working.
func TestThePromisesOfEachReleaseAreKept(t *testing.T) {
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
	for _, release := range released.All {
		t.Run(release.Name(), func(t *testing.T) { compare(t, release, now) })
	}
}

func compare(t *testing.T, release released.Release, now map[string]string) {
	corrections := filepath.Join("releases", release.Name(), "corrections.txt")
	allowed, err := contract.ParseCorrections(read(t, corrections))
	if err != nil {
		t.Fatal(corrections, err)
	}
	for _, s := range contract.Surfaces {
		var found []contract.Finding
		found, allowed = contract.Correct(s.Compare(promises(t, release, s), parse(t, now[s.File])), allowed)
		if len(found) == 0 {
			continue
		}
		t.Errorf(`%s promises this, and the code no longer keeps it:%s
%s
Scripts and programs written for the release would stop working. Only if the release was wrong: copy the line into
test/checks/contract/%s, with " # " and the reason behind it.`, s.File, listed(found), s.Advice, corrections)
	}
	for _, c := range allowed {
		t.Errorf("%s allows %q, which does not happen: remove the line", corrections, c.Finding)
	}
}

func listed(found []contract.Finding) string {
	var out strings.Builder
	for _, f := range found {
		out.WriteString("\n  " + f.String())
		if f.Route != "" && !strings.HasPrefix(f.Where, f.Route) {
			out.WriteString("\n      used by " + f.Route)
		}
	}
	return out.String()
}

// A stricter check of a configuration is seen only by a file that it refuses.
func TestEachConfigurationKeyStandsInAnExample(t *testing.T) {
	folders := map[string]string{"agent.yaml": "agent", "controller.yaml": "controller", "config.yaml of csm": "csm"}
	for _, b := range promises(t, released.Latest, contract.Surfaces[2]) {
		if f, isExamples := strings.CutPrefix(b.Name, "examples of "); isExamples {
			for _, m := range b.Members {
				if why, refused := m.Get("refused"); refused {
					t.Errorf("the release refuses its own example %s/%s: %s", folders[f], m.Name, why)
				}
			}
			continue
		}
		files, err := filepath.Glob(filepath.Join("examples", folders[b.Name], "*.yaml"))
		if err != nil {
			t.Fatal(err)
		}
		var text string
		for _, file := range files {
			text += read(t, file)
		}
		for _, m := range b.Members {
			for key := range strings.SplitSeq(strings.ReplaceAll(m.Name, "[]", ""), ".") {
				if !strings.Contains(text, key+":") {
					t.Errorf("%s: %s is in no example", b.Name, m.Name)
				}
			}
		}
	}
}

func promises(t *testing.T, release released.Release, s contract.Surface) []contract.Block {
	t.Helper()
	return parse(t, read(t, filepath.Join("releases", release.Name(), s.File)))
}

func parse(t *testing.T, text string) []contract.Block {
	t.Helper()
	blocks, err := contract.Parse(text)
	if err == nil && len(blocks) == 0 {
		err = errors.New("nothing is described")
	}
	if err != nil {
		t.Fatal(err)
	}
	return blocks
}

func read(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}
