package datadir

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/host/filelock"
	"github.com/cassandra-security-manager/csm/shared/host/owner"
)

// InitFile lists what an unfinished init has created. A running init holds a lock on it.
const InitFile = "initialising"

// initParts are what init creates in the data folder.
var initParts = []string{"identity", "kek/kek.json", "raft", "snapshots", "state"}

// InitJournal records what init is about to create, so that exactly this can be removed after a failure or a crash.
type InitJournal struct {
	dir  Dir
	file *os.File
}

// initEntry names either parts of the data folder, or an output file with the hash of its content.
type initEntry struct {
	Parts  []string `json:"parts,omitempty"`
	Output string   `json:"output,omitempty"`
	SHA256 []byte   `json:"sha256,omitempty"`
}

// ClaimForInit is like Claim, and starts the journal. The caller must close it.
func (d Dir) ClaimForInit() (*InitJournal, error) {
	if err := d.free(); err != nil {
		return nil, err
	}
	if err := d.furnish(""); err != nil {
		return nil, err
	}
	j, err := d.lockInitJournal(os.O_CREATE | os.O_EXCL)
	if err != nil {
		return nil, err
	}

	err = j.append(initEntry{Parts: slices.DeleteFunc(slices.Clone(initParts), d.mayHold)})
	if err == nil {
		err = d.furnish("identity", "kek")
	}
	if err != nil {
		return nil, errors.Join(err, j.Close())
	}
	return j, nil
}

// UndoInit removes what a killed init has left. It never touches a complete installation.
func (d Dir) UndoInit() error {
	if err := owner.Check(string(d)); err != nil || !d.mayHold(InitFile) || d.mayHold("node.json") {
		return err
	}

	j, err := d.lockInitJournal(0)
	if err != nil {
		return err
	}
	return j.Close()
}

// mayHold is false only if the file is known to be missing.
func (d Dir) mayHold(name string) bool {
	_, err := os.Lstat(d.Path(name))
	return !errors.Is(err, fs.ErrNotExist)
}

func (d Dir) lockInitJournal(flags int) (*InitJournal, error) {
	f, err := os.OpenFile(d.Path(InitFile), os.O_RDWR|flags, 0o600)
	if err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "data-dir", "cannot write to %s", d).Do("check its owner and mode")
	}

	locked, err := filelock.Try(f)
	if err == nil && (!locked || !isLinked(f)) {
		err = fault.New(fault.Conflict, "init-running", "another init is running in %s", d).Do("wait until it has ended")
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return &InitJournal{d, f}, nil
}

// isLinked is false if the previous holder of the lock has removed the file.
func isLinked(f *os.File) bool {
	opened, err1 := f.Stat()
	named, err2 := os.Stat(f.Name())
	return err1 == nil && err2 == nil && os.SameFile(opened, named)
}

func (j *InitJournal) append(e initEntry) error {
	if err := json.NewEncoder(j.file).Encode(e); err != nil {
		return err
	}
	return j.file.Sync()
}

// WriteOutput writes a file for the operator, such as the recovery share.
func (j *InitJournal) WriteOutput(path string, data []byte, mode fs.FileMode) error {
	absolute, err := filepath.Abs(path)
	if err != nil {
		return err
	}

	sum := sha256.Sum256(data)
	if err := j.append(initEntry{Output: absolute, SHA256: sum[:]}); err != nil {
		return err
	}
	return atomicfile.Replace(path, data, mode)
}

// Close removes all that init has created, unless the installation is complete.
func (j *InitJournal) Close() error {
	if j.dir.mayHold("node.json") {
		return errors.Join(j.file.Close(), os.RemoveAll(j.file.Name()))
	}

	defer j.file.Close()
	entries := json.NewDecoder(io.NewSectionReader(j.file, 0, 1<<20))
	// Init has not acted on an entry that was cut short.
	for e := (initEntry{}); entries.Decode(&e) == nil; e = (initEntry{}) {
		if err := j.undo(e); err != nil {
			return fmt.Errorf("remove the files of an unfinished init: %w", err)
		}
	}
	return os.Remove(j.file.Name())
}

func (j *InitJournal) undo(e initEntry) (err error) {
	for _, part := range initParts {
		if slices.Contains(e.Parts, part) {
			err = errors.Join(err, os.RemoveAll(j.dir.Path(part)))
		}
	}

	// A file with other content may be the key of another system.
	if hasContent(e.Output, e.SHA256) {
		err = errors.Join(err, os.Remove(e.Output))
	}
	return err
}

func hasContent(path string, hash []byte) bool {
	data, err := os.ReadFile(path)
	sum := sha256.Sum256(data)
	clear(data)
	return err == nil && bytes.Equal(sum[:], hash)
}
