package fileset

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/filelock"
)

// lockSuffix is shared with the SDKs in deploy/sdk: a program that renews NAME holds a record lock on .NAME.csm-lock.
// The lock file stays, because two programs could otherwise lock two files of that name.
const lockSuffix = ".csm-lock"

const lockPoll = 50 * time.Millisecond

// Lock waits until no other renewal uses any of the files, or until ctx ends. Hold it from before Finish and Open until
// the application has loaded the new files. The operating system releases it if the process dies.
func Lock(ctx context.Context, paths []string) (unlock func(), err error) {
	var held []*os.File
	unlock = func() {
		for _, f := range held {
			_ = f.Close() // nothing was written
		}
	}

	files := lockedFiles(paths)
	for _, path := range files {
		f, err := openLock(path)
		if err != nil && !canCreateIn(filepath.Dir(path)) {
			continue // this process cannot replace that file either
		}
		if err != nil {
			unlock()
			return nil, notLocked(path, err)
		}

		held = append(held, f)
		if err := awaitLock(ctx, f, path); err != nil {
			unlock()
			return nil, err
		}
	}

	sweepNotes(slices.Concat(paths, files))
	return unlock, nil
}

// lockedFiles returns the same names however a caller spells them. Their fixed order prevents a deadlock.
func lockedFiles(paths []string) (files []string) {
	for _, path := range paths {
		if isFolder(path) {
			path = filepath.Join(path, "key")
		}

		target, err := filepath.EvalSymlinks(path)
		if err == nil { // Open reports a missing file
			files = append(files, target)
		}
	}

	slices.Sort(files)
	return slices.Compact(files)
}

// openLock gives a new lock file to the owner of path, so that one run as root does not lock that user out.
func openLock(path string) (*os.File, error) {
	name := notePath(path, lockSuffix)
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return os.OpenFile(name, os.O_RDWR, 0)
	}
	if err != nil {
		return nil, err
	}

	_ = copyOwner(f, path) // only root can give a file away, and the lock works without that
	return f, nil
}

func awaitLock(ctx context.Context, f *os.File, path string) error {
	for {
		locked, err := filelock.TryRecord(f)
		if err != nil {
			return notLocked(path, err)
		}
		if locked {
			return nil
		}

		select {
		case <-time.After(lockPoll):
		case <-ctx.Done():
			return fault.New(fault.Unavailable, "files-locked", "another program is renewing %s", path).
				Do("run the command again when that program and its hook have finished, or wait longer with --timeout")
		}
	}
}

func canCreateIn(folder string) bool {
	f, err := os.CreateTemp(folder, ".csm-probe-*")
	if err != nil {
		return false
	}

	return errors.Join(f.Close(), os.Remove(f.Name())) == nil
}

func notLocked(path string, err error) error {
	return fault.Wrap(err, fault.Invalid, "not-written", "%s cannot be locked", path).
		Do("run as root, or as the owner of %s", notePath(path, lockSuffix))
}
