//go:build linux

package released

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
)

// Release is a released commit.
type Release string

const (
	First   Release = "92579f9a68a0f3275188752342f3aef2f3e1ab10"
	Second  Release = "0e8e2e3043163fb191a2e62b586cdf70f14133b8"
	Third   Release = "18a3b2831fa4f9a0f3f9290b44d3a5e134c2d9fe"
	Fourth  Release = "4038dbab054626ee09be9b105fdb7f2f98615279"
	Fifth   Release = "0548a253ab9459103ccf44b6a30b4f3258fa3075"
	Sixth   Release = "4859acb8e8a6e93da28e6129aed996495f3dd111"
	Seventh Release = "9231b420525471de73ecd6c286b7cde4f8e663dc"
	Eighth  Release = "3e461f3725862119f3537aec2c2e34721b53ccce" // 1.2.0

	// Latest is the only release whose programs and scripts must work beside today's.
	Latest = Eighth
)

// All lists the releases whose stored data must open, oldest first.
var All = []Release{First, Second, Third, Fourth, Fifth, Sixth, Seventh, Eighth}

// Whole returns the newest release up to r whose fixture is a whole system. Later fixtures hold only what their release added.
func (r Release) Whole() Release {
	if r.Since(Third) {
		return Third
	}
	return r
}

// Since reports whether r is the other release or a later one.
func (r Release) Since(other Release) bool { return slices.Index(All, r) >= slices.Index(All, other) }

// Name is the short form of the commit.
func (r Release) Name() string { return string(r[:7]) }

// Programs returns the folder with the programs of the release. The first call builds them out of the history of the repository at
// root; they stay in its build folder, named by the commit.
func (r Release) Programs(ctx context.Context, root string) (string, error) {
	bin, err := filepath.Abs(filepath.Join(root, "build", "released", r.Name()))
	if err != nil {
		return "", err
	}
	unlock, err := process.Lock(bin + ".lock")
	if err != nil {
		return "", err
	}
	defer unlock()
	if _, err := os.Stat(bin); err == nil {
		return bin, nil
	}
	source, err := os.MkdirTemp("", "csm-released-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(source)
	if err := r.Source(ctx, root, source); err != nil {
		return "", err
	}
	// Built beside and renamed, so that a folder of this name is always whole.
	if err := os.MkdirAll(filepath.Dir(bin), 0o755); err != nil {
		return "", err
	}
	half, err := os.MkdirTemp(filepath.Dir(bin), "half-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(half)
	if err := programs.Build(ctx, source, half); err != nil {
		return "", fmt.Errorf("building the release %s: %w", r.Name(), err)
	}
	if err := os.Rename(half, bin); err != nil && !os.IsExist(err) {
		return "", err
	}
	return bin, nil
}

// Source writes the release's source, as the history of the repository at root has it, into a folder.
func (r Release) Source(ctx context.Context, root, dir string) error {
	archive := exec.CommandContext(ctx, "git", "-C", root, "archive", "--format=tar", string(r))
	var said bytes.Buffer
	archive.Stderr = &said
	tar, err := archive.Output()
	if err != nil {
		return r.missing(ctx, root, strings.TrimSpace(said.String()))
	}
	unpack := exec.CommandContext(ctx, "tar", "x", "-C", dir)
	unpack.Stdin = bytes.NewReader(tar)
	if out, err := unpack.CombinedOutput(); err != nil {
		return fmt.Errorf("unpacking the release: %w: %s", err, out)
	}
	return nil
}

// missing says how to get a commit that this clone does not have.
func (r Release) missing(ctx context.Context, root, said string) error {
	get := "clone the repository with its history: these tests build the release from its commit"
	switch out, err := exec.CommandContext(ctx, "git", "-C", root, "rev-parse", "--is-shallow-repository").Output(); {
	case err == nil && strings.TrimSpace(string(out)) == "true":
		get = "this clone is shallow, get the rest of the history: git fetch --unshallow"
	case err == nil:
		get = "get the history of the main branch: git fetch origin"
	}
	return fmt.Errorf("the released commit %s is not in this repository: %s (git said: %s)", r.Name(), get, said)
}
