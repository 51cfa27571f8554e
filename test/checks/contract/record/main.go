// Command record writes what a commit promises into test/checks/contract/releases/NAME. Run it when that commit is released:
//
//	go run ./test/checks/contract/record v1.2.0
package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/cassandra-security-manager/csm/test/checks/contract"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: go run ./test/checks/contract/record COMMIT")
		os.Exit(2)
	}
	if err := record(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, "record:", err)
		os.Exit(1)
	}
}

func record(commit string) error {
	tool, err := git("rev-parse", "--show-toplevel")
	if err != nil {
		return err
	}
	name, err := git("describe", "--tags", "--always", "--abbrev=7", commit)
	if err != nil {
		return err
	}
	tree, err := os.MkdirTemp("", "release")
	if err != nil {
		return err
	}
	defer os.RemoveAll(tree)
	if _, err := git("-C", tool, "--work-tree", tree, "restore", "--source", commit, "--worktree", "."); err != nil {
		return err
	}
	texts, err := contract.Describe(tool, tree)
	if err != nil {
		return err
	}
	dir := filepath.Join(tool, "test/checks/contract/releases", name)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for _, s := range contract.Surfaces {
		head := fmt.Sprintf("# The contract of release %s: %s.\n# Written by `go run ./test/checks/contract/record %s`; do not edit it.\n",
			name, s.Covers, name)
		if err := os.WriteFile(filepath.Join(dir, s.File), []byte(head+texts[s.File]), 0o644); err != nil {
			return err
		}
	}
	return nil
}

func git(args ...string) (string, error) {
	c := exec.Command("git", args...)
	c.Stderr = os.Stderr
	out, err := c.Output()
	if err != nil {
		return "", fmt.Errorf("git %s: %w", strings.Join(args, " "), err)
	}
	return strings.TrimSpace(string(out)), nil
}
