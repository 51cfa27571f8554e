//go:build linux && components

package contract_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/test/checks/contract"
	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
)

const root = "../../.."

// TestThePromisesOfTheReleaseAreKept fails when a script or program written against the latest release would stop working.
func TestThePromisesOfTheReleaseAreKept(t *testing.T) {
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
	compare(t, released.Latest, now)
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
