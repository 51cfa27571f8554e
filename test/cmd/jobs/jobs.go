//go:build linux

package main

import (
	"context"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// A job is one process with one result.
type job struct {
	// name is FOLDER/TEST for a scenario, FOLDER for the other tests of a package, or a target of the Makefile.
	name string
	// folder holds the package of a test, and is empty for a target.
	folder string
	// command is that of a target. A test has only the flags here, until its program is built.
	command []string
	limit   time.Duration
}

const (
	// testLimit is above the limits that the scenarios set themselves, whose messages say more.
	// With empty caches and two other jobs on two cores, the longest scenario takes an hour and a half.
	testLimit = 3 * time.Hour
	// listedLimit bounds a job outside the full tier. It leaves time to compile with empty caches.
	listedLimit = 40 * time.Minute
)

// targets are the jobs of the full tier that are no Go tests of this module.
var targets = map[string]time.Duration{
	"drill-rotation": time.Hour, "drill-renewal": time.Hour, "mutants": 4 * time.Hour, "fuzz-full": 2 * time.Hour,
	"test-deploy": time.Hour, "test-kms": time.Hour, "race": time.Hour,
}

// runByTarget is the test that only the target mutants runs.
const runByTarget = "test/model/mutants/TestMutants"

// lists name the jobs of a smaller tier, as the flags describe. Spaces separate their items.
type lists struct{ short, long, skip, targets string }

func (l lists) isFullTier() bool { return l == lists{} }

// jobs gives each listed package and target a job.
func (l lists) jobs(ctx context.Context) (jobs []job, _ error) {
	if l.isFullTier() {
		return findJobs(".")
	}

	for _, target := range strings.Fields(l.targets) {
		jobs = append(jobs, job{name: target, command: []string{"make", target}, limit: listedLimit})
	}

	seen := map[string]bool{}
	for _, list := range []struct{ patterns, flag string }{{l.long, "-test.short=false"}, {l.short, "-test.short"}} {
		folders, err := testedFolders(ctx, strings.Fields(list.patterns))
		if err != nil {
			return nil, err
		}

		for _, folder := range folders {
			if !seen[folder] {
				flags := []string{list.flag, "-test.skip=^" + l.skip + "$"}
				jobs = append(jobs, job{name: folder, folder: folder, command: flags, limit: listedLimit})
			}
			seen[folder] = true
		}
	}

	sortByName(jobs)
	return jobs, nil
}

// testedFolders returns the folders of those packages that have tests.
func testedFolders(ctx context.Context, patterns []string) ([]string, error) {
	if len(patterns) == 0 {
		return nil, nil
	}

	const format = "{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}"
	out, err := output(ctx, "go", append([]string{"list", "-find", "-f", format}, patterns...)...)
	return strings.Fields(strings.ReplaceAll(out, module, "")), err
}

func sortByName(jobs []job) {
	slices.SortFunc(jobs, func(a, b job) int { return strings.Compare(a.name, b.name) })
}

// findJobs returns the jobs of the full tier, sorted by name.
func findJobs(root string) (jobs []job, _ error) {
	for target, limit := range targets {
		jobs = append(jobs, job{name: target, command: []string{"make", target}, limit: limit})
	}

	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return err
		}
		folder, err := filepath.Rel(root, path)
		if err != nil || folder == "." {
			return err
		}
		if isOutsideModule(path) {
			return fs.SkipDir
		}

		tests, err := readTests(path)
		jobs = append(jobs, jobsOf(folder, tests)...)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("list the tests: %w", err)
	}

	sortByName(jobs)
	return jobs, nil
}

func isOutsideModule(dir string) bool {
	name := filepath.Base(dir)
	modules, _ := filepath.Glob(filepath.Join(dir, "go.mod")) // the pattern is valid
	return len(modules) > 0 || strings.HasPrefix(name, ".") || slices.Contains([]string{"build", "node_modules", "testdata"}, name)
}

// isScenarioFolder reports whether each test of a folder is a scenario.
func isScenarioFolder(folder string) bool {
	return strings.HasPrefix(folder, "test/e2e/") || strings.HasPrefix(folder, "test/interop/") || folder == "test/model"
}

// jobsOf gives each scenario a job. The quick tests of a package share one.
func jobsOf(folder string, tests []test) (jobs []job) {
	newJob := func(name string, flags ...string) job {
		return job{name: name, folder: folder, command: append([]string{"-test.v"}, flags...), limit: testLimit}
	}

	var scenarios []string
	for _, t := range tests {
		if folder+"/"+t.name == runByTarget {
			scenarios = append(scenarios, t.name)
		} else if t.isMarked || isScenarioFolder(folder) {
			scenarios = append(scenarios, t.name)
			jobs = append(jobs, newJob(folder+"/"+t.name, "-test.run=^"+t.name+"$"))
		}
	}

	switch {
	case len(scenarios) == len(tests):
	case len(scenarios) == 0:
		jobs = append(jobs, newJob(folder))
	default:
		jobs = append(jobs, newJob(folder, "-test.skip=^("+strings.Join(scenarios, "|")+")$"))
	}
	return jobs
}
