//go:build linux

package main

import (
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
	// prepare holds commands that run in the root before the job, once for all jobs that name them.
	prepare [][]string
	dir     string
	command []string
	limit   time.Duration
}

// testLimit is above the limits that the scenarios set themselves, whose messages say more.
const testLimit = 90 * time.Minute

// targets are the jobs that are no Go tests of this module.
var targets = map[string]time.Duration{
	"drill-secure": time.Hour, "drill-life": time.Hour, "drill-rotation": time.Hour, "drill-hsm": time.Hour, "drill-region": time.Hour,
	"drill-renewal": time.Hour, "mutants": 4 * time.Hour, "fuzz-full": 2 * time.Hour, "test-deploy": time.Hour, "test-kms": time.Hour,
}

// runByTarget is the test that only the target mutants runs.
const runByTarget = "test/model/mutants/TestMutants"

// prerequisites are what the tests of a folder need beside `make setup`.
var prerequisites = map[string][]string{
	"test/e2e/integrations":   {"make", "sdks"},
	"test/interop/kubernetes": {"test/setup.sh", "kubernetes"},
}

// findJobs returns all jobs, sorted by name.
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

	slices.SortFunc(jobs, func(a, b job) int { return strings.Compare(a.name, b.name) })
	return jobs, nil
}

func isOutsideModule(dir string) bool {
	name := filepath.Base(dir)
	modules, _ := filepath.Glob(filepath.Join(dir, "go.mod")) // the pattern is valid
	return len(modules) > 0 || strings.HasPrefix(name, ".") || slices.Contains([]string{"build", "node_modules", "testdata"}, name)
}

// jobsOf gives each scenario a job. The quick tests of a package share one.
func jobsOf(folder string, tests []test) (jobs []job) {
	program := filepath.Join("build", "test-full", "bin", strings.ReplaceAll(folder, "/", "-"))
	fromFolder := strings.Repeat("../", strings.Count(folder, "/")+1) + program
	newJob := func(name string, flags ...string) job {
		j := job{name: name, dir: folder, limit: testLimit, command: append([]string{fromFolder, "-test.v"}, flags...),
			prepare: [][]string{{"go", "test", "-vet=off", "-c", "-o", program, "./" + folder}}}
		if command := prerequisites[folder]; command != nil {
			j.prepare = append(j.prepare, command)
		}
		return j
	}

	var scenarios []string
	hasOnlyScenarios := strings.HasPrefix(folder, "test/e2e/") || strings.HasPrefix(folder, "test/interop/") || folder == "test/model"
	for _, t := range tests {
		if folder+"/"+t.name == runByTarget {
			scenarios = append(scenarios, t.name)
		} else if t.isMarked || hasOnlyScenarios {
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
