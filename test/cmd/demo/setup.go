//go:build linux

package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/shared/host/shell"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

// storyLimit is far above the time that a slow machine needs.
const storyLimit = 20 * time.Minute

type demo struct {
	*plainring.System
	*page
	bin, cache, shortcut string
	stays                bool

	// began is when the programs were built.
	began time.Time
	// load is the application. It gets tls and password while the ring is secured.
	load     *plainring.Load
	tls      *tls.Config
	password string
}

// run starts everything, tells the story, and stops everything. It keeps the work folder only after a failure, until the next run.
func (d *demo) run(ctx context.Context, build []string) (err error) {
	dir, err := d.makeFolder()
	if err != nil {
		return fmt.Errorf("make the work folder: %w", err)
	}
	defer func() {
		if err == nil || ctx.Err() != nil {
			err = errors.Join(err, d.removeFolder(dir))
		} else {
			err = errors.Join(err, markFailed(dir))
		}
	}()

	if err := d.start(ctx, dir, build); err != nil {
		return err
	}
	defer d.Close()

	limited, cancel := context.WithTimeout(ctx, storyLimit)
	defer cancel()
	if err := d.tell(limited); err != nil {
		return err
	}

	if d.stays {
		<-ctx.Done()
	}
	return nil
}

// makeFolder stays out of the checkout, because the agent refuses a hook below a folder that a group may write.
func (d *demo) makeFolder() (string, error) {
	if err := d.removeFailedRun(); err != nil {
		return "", fmt.Errorf("remove the folder of the last run: %w", err)
	}
	if err := os.Remove(d.shortcut); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}

	dir, err := os.MkdirTemp("", "csm-demo-")
	if err != nil {
		return "", err
	}
	return dir, os.Symlink(dir, d.shortcut)
}

// failedMark tells the folder of a failed run from that of one that still runs.
const failedMark = "csm-demo-failed"

func markFailed(dir string) error { return os.WriteFile(filepath.Join(dir, failedMark), nil, 0o600) }

func (d *demo) removeFailedRun() error {
	if _, err := os.Stat(filepath.Join(d.shortcut, failedMark)); err != nil {
		return nil //nolint:nilerr // no failed run is known
	}

	dir, err := os.Readlink(d.shortcut)
	if err != nil {
		return err
	}
	return os.RemoveAll(dir)
}

func (d *demo) removeFolder(dir string) error {
	if target, err := os.Readlink(d.shortcut); err != nil || target != dir { // a later demonstration has taken the link
		return os.RemoveAll(dir)
	}
	return errors.Join(os.Remove(d.shortcut), os.RemoveAll(dir))
}

func (d *demo) start(ctx context.Context, dir string, build []string) error {
	bin, err := filepath.Abs(d.bin)
	if err != nil {
		return fmt.Errorf("find the programs: %w", err)
	}

	d.System, err = plainring.Start(ctx, plainring.Options{Dir: dir, Bin: bin, Cache: d.cache, Nodes: 2, Seeds: 2, Controllers: 3, Env: true,
		JVM: ring.QuickRestarts, Say: func(string) {},
		Build: func(ctx context.Context) error {
			if err := runBuild(ctx, build); err != nil {
				return fmt.Errorf("build the programs: %w", err)
			}

			d.began = time.Now()
			d.heading("Starting two stock nodes of Cassandra " + ring.Version + ", an agent on each, and three controllers.")
			return nil
		}})
	return err
}

func runBuild(ctx context.Context, command []string) error {
	if len(command) == 0 {
		return nil
	}

	build := exec.CommandContext(ctx, command[0], command[1:]...)
	build.Stdout, build.Stderr = os.Stdout, os.Stderr
	return build.Run()
}

// writeCSM writes a script that runs csm against this system, and leaves the user's own contexts alone. It returns its path.
func (d *demo) writeCSM(ctx context.Context) (string, error) {
	csm := d.Command(ctx)
	script := "#!/bin/sh\nexec env " + shell.JoinQuoted(append(csm.Env, csm.Path)...)

	return filepath.Join(d.shortcut, "csm"), os.WriteFile(filepath.Join(d.Dir, "csm"), []byte(script+" \"$@\"\n"), 0o700)
}
