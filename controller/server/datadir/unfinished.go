package datadir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/host/owner"
)

// Drill is the folder of a restored system in data_dir.
const Drill = "drill"

// Scratch returns an empty folder for the copy of the state.
func (d Dir) Scratch() (string, error) {
	path := d.Path("rebirth")
	return path, errors.Join(os.RemoveAll(path), os.MkdirAll(path, 0o700))
}

// Tidy removes copies of the state left by a killed restore, recovery, verification or drill.
func (d Dir) Tidy() error {
	left, err := filepath.Glob(d.Path("verify-*"))
	if err != nil {
		return err
	}
	for _, path := range append(left, d.Path("rebirth"), d.Path(Drill), d.Path(RestoringFile), d.Path(InitFile)) {
		if err := os.RemoveAll(path); err != nil {
			return fault.Wrap(err, fault.Invalid, "data-dir", "cannot remove %s", path).Do("check the owner of data_dir")
		}
	}
	return nil
}

// JoiningFile holds the node ID of an unfinished join. The token is bound to the controller's key, so an interrupted
// join must resume with the same key.
const JoiningFile = "joining"

// RestoringFile marks a folder with an unfinished restore.
const RestoringFile = "restoring"

// ClaimForRestore is like claim, but first removes what an interrupted restore left.
func (d Dir) ClaimForRestore() error {
	if err := owner.Check(string(d)); err != nil {
		return err
	}
	_, begun := os.Stat(d.Path(RestoringFile))
	if _, err := os.Stat(d.Path("node.json")); begun == nil && errors.Is(err, fs.ErrNotExist) {
		if err := d.Abandon(); err != nil {
			return err
		}
	}
	if err := d.free(); err != nil {
		return err
	}
	// Write the marker before any other file, so that a restore that is killed at any point can start over.
	if err := d.furnish(""); err != nil {
		return err
	}
	if err := atomicfile.Replace(d.Path(RestoringFile), nil, 0o600); err != nil {
		return err
	}
	return d.furnish("identity", "kek")
}

// Abandon removes the files of an unfinished restore. None of them was ever used.
func (d Dir) Abandon() error {
	var errs []error
	for _, sub := range []string{"identity", "kek/kek.json", "raft", "snapshots", "snapshots-bad", "state", "rebirth", RestoringFile} {
		errs = append(errs, os.RemoveAll(d.Path(sub)))
	}
	return errors.Join(errs...)
}
