//go:build linux

// Command make makes the fixture of a release with its programs: go run ./test/e2e/released/make -release NAME, from the root of the
// repository. The programs of a whole system live 400 days ago; README.md says why.
//
// With -interruptions it makes the fixtures of released.Interruptions instead, and with -tables the records of all fixtures.
package main

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/harness/clock"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
)

func main() {
	out := flag.String("out", "test/e2e/released/testdata", "folder of the fixtures")
	age := flag.Duration("age", 400*24*time.Hour, "how long ago the programs live")
	name := flag.String("release", released.Latest.Name(), "the release, by its short commit")
	interruptions := flag.Bool("interruptions", false, "make the fixtures of an interrupted upgrade instead")
	tables := flag.Bool("tables", false, "record the tables that the latest release reaches by finalizing each fixture instead")
	flag.Parse()
	i := slices.IndexFunc(released.All, func(r released.Release) bool { return r.Name() == *name })
	if i < 0 {
		fmt.Fprintf(os.Stderr, "make: %s is not in released.All\n", *name)
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()

	task := func(ctx context.Context, out, work string) error {
		return makeRelease(ctx, released.All[i], out, work, *age)
	}
	switch {
	case *interruptions:
		task = makeInterruptions
	case *tables:
		task = recordTables
	}

	if err := run(ctx, *out, task); err != nil {
		fmt.Fprintln(os.Stderr, "make:", err)
		os.Exit(1)
	}
}

// run gives a task the folder of the fixtures and a temporary one.
func run(ctx context.Context, out string, task func(ctx context.Context, out, work string) error) (err error) {
	out, err = filepath.Abs(out)
	if err != nil {
		return err
	}
	work, err := os.MkdirTemp("", "csm-released-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)

	return task(ctx, out, work)
}

func makeRelease(ctx context.Context, release released.Release, out, work string, age time.Duration) (err error) {
	system := filepath.Join(work, "system")
	if err := os.Mkdir(system, 0o700); err != nil {
		return err
	}

	if release != release.Whole() {
		err = makeSecured(ctx, release, system)
	} else {
		err = makeWhole(ctx, release, system, age)
	}
	if err != nil {
		return err
	}

	return released.Pack(system, filepath.Join(out, release.Name()+".tar.gz"))
}

// makeWhole stores a whole system in dir, with programs that it builds beside that folder.
func makeWhole(ctx context.Context, release released.Release, dir string, age time.Duration) error {
	bin, err := buildShifted(ctx, release, filepath.Dir(dir))
	if err != nil {
		return err
	}
	return tell(ctx, release, dir, bin, age)
}

// buildShifted builds the release with a clock that can be shifted.
func buildShifted(ctx context.Context, release released.Release, work string) (string, error) {
	fmt.Println("building the release with another clock")
	source, bin := filepath.Join(work, "source"), filepath.Join(work, "bin")
	if err := os.Mkdir(source, 0o700); err != nil {
		return "", err
	}
	if err := release.Source(ctx, ".", source); err != nil {
		return "", err
	}
	if release == released.First {
		if err := versioned(source); err != nil {
			return "", err
		}
	}
	if err := os.Chdir(source); err != nil {
		return "", err
	}
	return bin, clock.Build(bin, programs.Packages...)
}

// versioned lets the release's simulated Cassandras say their version: a rotation asks for it, and those of the release had none.
func versioned(source string) error {
	file := filepath.Join(source, "test", "fleetsim", "cassandra.go")
	b, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	read := []byte("\tif err == nil {\n\t\th.mu.Lock()\n\t\th.inst = i\n")
	if !bytes.Contains(b, read) {
		return fmt.Errorf("%s is not that of the release", file)
	}
	return os.WriteFile(file,
		bytes.Replace(b, read, append([]byte("\tif err == nil {\n\t\ti.Process.Version = \"5.0.8\"\n"),
			read[len("\tif err == nil {\n"):]...), 1), 0o600)
}
