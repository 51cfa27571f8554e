//go:build linux

package main

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/gobuild"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
)

// testPrograms holds the compiled tests of all tiers.
const testPrograms = "build/test-jobs"

// prerequisites are what the jobs of the full tier need beside `make setup`.
var prerequisites = []struct {
	// prefix begins the names of the jobs that need the command. env tells them that it has run.
	prefix       string
	command, env []string
}{
	{prefix: "drill-", command: []string{"make", "programs"}},
	{prefix: "test/e2e/integrations", command: []string{"make", "sdks"}},
	{prefix: "test/e2e/packages", command: []string{"make", "packages"}, env: []string{"CSM_TEST_PACKAGES=built"}},
	{prefix: "test/interop/kubernetes", command: []string{"test/setup.sh", "kubernetes"}},
}

// build compiles the programs and the tests, and completes the command of each test.
func (r *runner) build(ctx context.Context, jobs []job) error {
	began := time.Now()

	for _, p := range prerequisites {
		isNeeded := r.isFullTier && slices.ContainsFunc(jobs, func(j job) bool { return strings.HasPrefix(j.name, p.prefix) })
		if !isNeeded {
			continue
		}

		if err := r.prepare(ctx, p.command...); err != nil {
			return err
		}
		r.env = append(r.env, p.env...)
	}

	if len(foldersOf(jobs)) == 0 {
		return nil
	}
	all, err := findJobs(".")
	if err != nil {
		return err
	}

	fmt.Fprintf(r.out, "building the programs and tests of %d jobs\n", len(jobs))

	if err := r.prepare(ctx, "go", "run", "./test/harness/ring/prepare"); err != nil {
		return err
	}
	bin, err := programs.Shared()
	if err != nil {
		return err
	}
	r.env = append(r.env, programs.Variable+"="+bin)

	for i, folders := range batchByBaseName(foldersOf(jobs), foldersOf(append(all, jobs...))) {
		if err := r.buildTests(ctx, jobs, folders, filepath.Join(testPrograms, strconv.Itoa(i))); err != nil {
			return err
		}
	}

	fmt.Fprintf(r.out, "built in %s\n", time.Since(began).Round(time.Second))
	return nil
}

// buildTests compiles the tests of some folders into dir, and completes the commands of their jobs.
func (r *runner) buildTests(ctx context.Context, jobs []job, folders []string, dir string) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return fmt.Errorf("find the folder for the tests: %w", err)
	}

	command := []string{"bash", "-c", `. test/compilers.env && exec go test -vet=off -ldflags='-s -w' -c -o "$@"`, "go test", dir + "/"}
	for _, folder := range folders {
		command = append(command, "./"+folder)
	}
	if err := r.prepare(ctx, command...); err != nil {
		return err
	}

	for i, j := range jobs {
		if slices.Contains(folders, j.folder) {
			program := filepath.Join(dir, filepath.Base(j.folder)+".test")
			jobs[i].command = append([]string{program, "-test.paniconexit0"}, j.command...)
		}
	}
	return nil
}

// foldersOf returns the sorted folders of the tests among jobs.
func foldersOf(jobs []job) (folders []string) {
	for _, j := range jobs {
		if j.folder != "" {
			folders = append(folders, j.folder)
		}
	}

	slices.Sort(folders)
	return slices.Compact(folders)
}

// batchByBaseName numbers the batches in which the chosen folders are compiled. Go names a test's program by the last part of
// its folder, so that part is unique in a batch. The numbers follow from all folders, so that all runs share the programs.
func batchByBaseName(chosen, all []string) map[int][]string {
	batches := map[int][]string{}
	for _, folder := range chosen {
		number := 0
		for _, other := range all {
			if other < folder && filepath.Base(other) == filepath.Base(folder) {
				number++
			}
		}
		batches[number] = append(batches[number], folder)
	}
	return batches
}

func (r *runner) prepare(ctx context.Context, command ...string) error {
	c := exec.CommandContext(ctx, command[0], command[1:]...)
	c.Stdout, c.Stderr, c.Env = r.out, r.out, gobuild.Env()

	if err := c.Run(); err != nil {
		return fmt.Errorf("prepare the jobs with %s: %w", command[0], err)
	}
	return nil
}
