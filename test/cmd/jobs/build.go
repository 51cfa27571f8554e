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

// prerequisites are what the jobs of the full tier need beside `make setup`, by the start of their names.
var prerequisites = map[string][]string{
	"drill-":                  {"make", "programs"},
	"test/e2e/integrations":   {"make", "sdks"},
	"test/interop/kubernetes": {"test/setup.sh", "kubernetes"},
}

// build compiles the programs and the tests, and completes the command of each test.
func (r *runner) build(ctx context.Context, jobs []job) error {
	began := time.Now()

	for prefix, command := range prerequisites {
		isNeeded := r.isFullTier && slices.ContainsFunc(jobs, func(j job) bool { return strings.HasPrefix(j.name, prefix) })
		if !isNeeded {
			continue
		}
		if err := r.prepare(ctx, command...); err != nil {
			return err
		}
	}

	batches := batchByBaseName(jobs)
	if len(batches) == 0 {
		return nil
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

	for i, folders := range batches {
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

// batchByBaseName returns the folders of the tests in few batches. Go names a test's program by the last part of its folder, so
// that part is unique in a batch.
func batchByBaseName(jobs []job) (batches [][]string) {
	var folders []string
	for _, j := range jobs {
		if j.folder != "" {
			folders = append(folders, j.folder)
		}
	}
	slices.Sort(folders)

	uses := map[string]int{}
	for _, folder := range slices.Compact(folders) {
		batch := uses[filepath.Base(folder)]
		uses[filepath.Base(folder)]++

		if batch == len(batches) {
			batches = append(batches, nil)
		}
		batches[batch] = append(batches[batch], folder)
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
