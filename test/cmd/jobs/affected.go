//go:build linux

package main

import (
	"context"
	"errors"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
)

// module begins the import path of each package.
const module = "github.com/cassandra-security-manager/csm/"

// imports holds, for the folder of each package, the folders of all packages that it or its tests import, directly or not.
type imports map[string][]string

// A change is a changed file, with the folders of the tests that may read it.
type change struct {
	file    string
	readers []string
}

// affectedJobs returns the jobs that the changes since a commit can affect, those that are not committed included.
func affectedJobs(ctx context.Context, jobs []job, since string) ([]job, error) {
	changed, err := output(ctx, "git", "diff", "--name-only", "--no-renames", "--merge-base", "--end-of-options", since)
	if err != nil {
		return nil, err
	}
	added, err := output(ctx, "git", "ls-files", "--others", "--exclude-standard")
	if err != nil {
		return nil, err
	}
	graph, err := readImports(ctx)
	if err != nil {
		return nil, err
	}

	var changes []change
	for _, file := range strings.Fields(changed + " " + added) {
		c := change{file: file}
		if !strings.HasSuffix(file, ".go") {
			if c.readers, err = findReaders(ctx, file); err != nil {
				return nil, err
			}
		}
		changes = append(changes, c)
	}

	return slices.DeleteFunc(jobs, func(j job) bool {
		return !slices.ContainsFunc(changes, func(c change) bool { return graph.canAffect(c, j) })
	}), nil
}

// findReaders returns the folders of tests that may read a file by its path: they name its top folder in a string.
func findReaders(ctx context.Context, file string) (folders []string, _ error) {
	top, _, _ := strings.Cut(file, "/")
	inString := `("|\.\./)` + regexp.QuoteMeta(top) + `["/]`

	out, err := output(ctx, "git", "grep", "-l", "-E", inString, "--", "*_test.go", "test/*.go")
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 1 { // no match
		return nil, nil
	}

	for _, source := range strings.Fields(out) {
		folders = append(folders, path.Dir(source))
	}
	return folders, err
}

func readImports(ctx context.Context) (imports, error) {
	// Each line is a package, or the program of its tests. A variant for tests has their name in brackets.
	out, err := output(ctx, "go", "list", "-test", "-f", `{{if not .ForTest}}{{.ImportPath}} {{join .Deps " "}}{{end}}`, "./...")
	if err != nil {
		return nil, err
	}

	graph := imports{}
	for line := range strings.Lines(out) {
		var folders []string
		for _, word := range strings.Fields(line) {
			if folder, isOurs := strings.CutPrefix(word, module); isOurs {
				folders = append(folders, strings.TrimSuffix(folder, ".test"))
			}
		}

		if len(folders) > 0 {
			graph[folders[0]] = append(graph[folders[0]], folders...)
		}
	}
	return graph, nil
}

// canAffect reports whether a change can alter the result of a job. In doubt it says yes.
func (graph imports) canAffect(c change, j job) bool {
	// The checks read the whole tree, and a target may do anything.
	if j.folder == "" || strings.HasPrefix(j.folder, "test/checks/") {
		return true
	}
	if c.file == "go.mod" || c.file == "go.sum" {
		return true
	}
	if graph.usesAny(j, c.readers...) {
		return true
	}

	owner := graph.ownerOf(c.file)
	if owner == "" || path.Base(c.file) == "README.md" {
		return false
	}
	if strings.HasSuffix(c.file, "_test.go") {
		return owner == j.folder
	}

	isInPrograms := !strings.HasPrefix(owner, "test/") || strings.HasPrefix(owner, "test/harness/fleetsim")
	return graph.usesAny(j, owner) || isInPrograms && graph.runsPrograms(j)
}

// ownerOf returns the nearest package above a file, which may embed it or read it in a test.
func (graph imports) ownerOf(file string) string {
	for folder := path.Dir(file); folder != "."; folder = path.Dir(folder) {
		if graph[folder] != nil {
			return folder
		}
	}
	return ""
}

func (graph imports) usesAny(j job, folders ...string) bool {
	return slices.ContainsFunc(folders, func(folder string) bool { return slices.Contains(graph[j.folder], folder) })
}

// runsPrograms reports whether a test may run built programs. Some scenarios build them with make.
func (graph imports) runsPrograms(j job) bool {
	return isScenarioFolder(j.folder) || graph.usesAny(j, "test/harness/gobuild")
}
