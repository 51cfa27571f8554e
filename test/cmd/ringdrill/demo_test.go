//go:build linux

package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// TestARootIsChangedUnderLoad replaces the root of a real ring of two data centres while things break, with a load that
// must not lose a query.
func TestARootIsChangedUnderLoad(t *testing.T) {
	tier.Full(t)
	demonstrate(t, "rotation", "")
}

// demonstrate tells a story, with one scenario or with all when only is empty, and fails for each proof that did not hold.
func demonstrate(t *testing.T, name, only string) {
	t.Helper()
	bin := programs.Dir(t)
	cache, err := filepath.Abs("../../../build/cassandra")
	if err != nil {
		t.Fatal(err)
	}
	d := &demo{story: stories[name], screen: newScreen(t.Output(), false), bin: bin, dir: t.TempDir(), cache: cache, only: only}
	defer d.close()
	if !d.run(t.Context()) {
		d.printVerdict()
		for _, p := range d.proofs {
			if p.err != nil {
				t.Errorf("%s: %v", p.what, p.err)
			}
		}
	}
}

func TestATableAlignsWhatItHolds(t *testing.T) {
	got := table([][]string{{"a", "bb"}, {"ccc", "d"}})
	if want := "  a    bb\n  ccc  d\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestAFolderOfSomebodyElseIsNotEmptied(t *testing.T) {
	d := &demo{dir: t.TempDir()}
	precious := filepath.Join(d.dir, "thesis.tex")
	if err := os.WriteFile(precious, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := d.empty(); err == nil {
		t.Error("a folder with a foreign file was taken")
	}
	if _, err := os.Stat(precious); err != nil {
		t.Error(err)
	}
}
