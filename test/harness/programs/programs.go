//go:build unix

// Package programs gives tests the programs of this checkout. All test packages share one build, in build/test-bin.
// CSM_TEST_PROGRAMS names a folder of programs to test instead, such as an unpacked release.
package programs

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/gobuild"
	"github.com/cassandra-security-manager/csm/test/harness/process"
)

// Packages are the programs, relative to the root of the repository.
var Packages = []string{
	"./controller/cmd/csm-controller",
	"./controller/cmd/csm",
	"./agent/cmd/csm-agent",
	"./test/.../cmd/fleetsim", // the releases have it in another folder
}

// Variable names a folder of built programs.
const Variable = "CSM_TEST_PROGRAMS"

// buildLimit is enough for a build with an empty cache.
const buildLimit = 15 * time.Minute

// Dir returns the folder that holds the programs. Tests must not write to it.
func Dir(t testing.TB) string {
	t.Helper()
	dir, err := Shared()
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// CopyTo puts the programs into dir, for a test that adds or replaces files beside them. It returns dir.
func CopyTo(t testing.TB, dir string) string {
	t.Helper()
	if err := os.CopyFS(dir, os.DirFS(Dir(t))); err != nil {
		t.Fatal(err)
	}
	return dir
}

// Shared is Dir for programs that are no tests.
var Shared = sync.OnceValues(func() (string, error) {
	if dir := os.Getenv(Variable); dir != "" {
		return dir, nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), buildLimit)
	defer cancel()
	module, err := exec.CommandContext(ctx, "go", "env", "GOMOD").Output()
	if err != nil {
		return "", fmt.Errorf("finding the repository: %w", err)
	}
	root := filepath.Dir(strings.TrimSpace(string(module)))
	dir := filepath.Join(root, "build", "test-bin")
	if err := errors.Join(DependOnSources(root), os.MkdirAll(dir, 0o755)); err != nil {
		return "", err
	}
	unlock, err := process.Lock(dir + ".lock")
	if err != nil {
		return "", err
	}
	defer unlock()
	return dir, Build(ctx, root, dir)
})

// Build builds the programs of a source tree into dir. Go links only those that are out of date.
func Build(ctx context.Context, source, dir string) error {
	args := append([]string{"build", "-buildvcs=false", "-ldflags=-s -w", "-o", dir + "/"}, Packages...)
	build := exec.CommandContext(ctx, "go", args...)
	build.Dir, build.Env = source, gobuild.Env()
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("building the programs: %w\n%s", err, out)
	}
	return nil
}

// DependOnSources makes `go test` run the calling test again when a source file changes. Its cache notices what the test
// process opens, but not what a compiler reads that the test starts.
func DependOnSources(root string) error {
	for _, name := range []string{"go.mod", "agent", "controller", "protocol", "shared", "test"} {
		err := filepath.WalkDir(filepath.Join(root, name), func(_ string, d fs.DirEntry, err error) error {
			if err == nil && d.Name() == "node_modules" {
				return fs.SkipDir
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}
