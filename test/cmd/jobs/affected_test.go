//go:build linux

package main

import (
	"slices"
	"testing"
)

func TestAChangeAffectsTheTestsThatCanSeeIt(t *testing.T) {
	graph := imports{
		"shared/low":       {"shared/low"},
		"agent/high":       {"agent/high", "shared/low"},
		"controller/other": {"controller/other"},
		"test/e2e/story":   {"test/e2e/story"},
	}
	var jobs []job
	for _, folder := range []string{"agent/high", "controller/other", "shared/low", "test/e2e/story"} {
		jobs = append(jobs, job{name: folder, folder: folder})
	}

	for _, c := range []struct {
		change change
		want   []string
	}{
		{change{file: "shared/low/a.go"}, []string{"agent/high", "shared/low", "test/e2e/story"}},
		{change{file: "agent/high/embedded/a.sql"}, []string{"agent/high", "test/e2e/story"}},
		{change{file: "shared/low/a_test.go"}, []string{"shared/low"}},
		{change{file: "shared/low/README.md"}, nil},
		{change{file: "docs/a.md", readers: []string{"controller/other"}}, []string{"controller/other"}},
		{change{file: "go.mod"}, names(jobs)},
	} {
		affected := slices.DeleteFunc(slices.Clone(jobs), func(j job) bool { return !graph.canAffect(c.change, j) })
		if got := names(affected); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.change.file, got, c.want)
		}
	}
}

func TestTheImportsOfTestsCount(t *testing.T) {
	t.Chdir("../../..")
	graph, err := readImports(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	// Only a test with the build tag imports the harness's ports.
	for _, want := range []string{"test/cmd/jobs", "shared/host/atomicfile", "test/harness/port"} {
		if got := graph["test/cmd/jobs"]; !slices.Contains(got, want) {
			t.Errorf("imports of this package: got %q, want %s among them", got, want)
		}
	}
}
