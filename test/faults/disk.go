//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

// disk is a file with an ext4 of its own, mounted where a controller keeps its data. The file lies in memory.
type disk struct{ image, at string }

// diskSize has room for the log, which lays out 64 MiB at a time, and for some seconds of work.
const diskSize = 512 << 20

// format makes the disk again and mounts it.
func (d disk) format() error {
	if err := os.WriteFile(d.image, nil, 0o600); err != nil {
		return err
	}
	if err := os.Truncate(d.image, diskSize); err != nil {
		return err
	}
	if err := run("mkfs.ext4", "-q", "-m", "0", "-E", "nodiscard", d.image); err != nil {
		return err
	}
	if err := d.mount(); err != nil {
		return err
	}
	if err := os.Remove(filepath.Join(d.at, "lost+found")); err != nil {
		return err
	}
	return os.Chmod(d.at, 0o700)
}

func (d disk) mount() error {
	if err := os.MkdirAll(d.at, 0o700); err != nil {
		return err
	}
	return run("mount", "-o", "loop", d.image, d.at)
}

func (d disk) unmount() error { return run("umount", d.at) }

// copy lays the content of another image under this disk, which is not mounted.
func (d disk) copy(image string) error { return run("cp", "--sparse=always", image, d.image) }

// Numbers of linux/fs.h: _IOWR('X', 119, int) and 120.
const (
	fifreeze = 0xC0045877
	fithaw   = 0xC0045878
)

// hang holds every write up until the time is over.
func (d disk) hang(ctx context.Context, f time.Duration) error {
	dir, err := os.Open(d.at)
	if err != nil {
		return err
	}
	defer dir.Close()
	if err := unix.IoctlSetInt(int(dir.Fd()), fifreeze, 0); err != nil {
		return fmt.Errorf("freezing %s: %w", d.at, err)
	}
	sleep(ctx, f)
	if err := unix.IoctlSetInt(int(dir.Fd()), fithaw, 0); err != nil {
		return fmt.Errorf("thawing %s: %w", d.at, err)
	}
	return nil
}

// slow lets a write through only every now and then, until the time is over.
func (d disk) slow(ctx context.Context, f time.Duration) error {
	for end := time.Now().Add(f); time.Now().Before(end) && ctx.Err() == nil; sleep(ctx, 10*time.Millisecond) {
		if err := d.hang(ctx, 90*time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}

// fill takes all room that is left, until the time is over.
func (d disk) fill(ctx context.Context, f time.Duration) error {
	ballast := filepath.Join(d.at, "ballast")
	file, err := os.Create(ballast)
	if err != nil {
		return err
	}
	defer os.Remove(ballast)
	defer file.Close()
	for size, at := int64(64<<20), int64(0); size >= 4096; {
		switch err := unix.Fallocate(int(file.Fd()), 0, at, size); {
		case err == nil:
			at += size
		case errors.Is(err, unix.ENOSPC):
			size /= 2
		default:
			return err
		}
	}
	sleep(ctx, f)
	return nil
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

func run(name string, args ...string) error {
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %v: %w: %s", name, args, err, out)
	}
	return nil
}
