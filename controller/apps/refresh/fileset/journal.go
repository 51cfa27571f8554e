package fileset

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// change is the replacement of one file. A journal is a JSON list of changes.
type change struct {
	Path          string
	Before, After []byte
}

// maxJournal allows for several files of the largest size.
const maxJournal = 16 * keystore.MaxSize

const (
	journalSuffix = ".csm-journal"
	// probeSuffix names a file that exists only during a test of writing.
	probeSuffix = ".csm-probe"
)

// notePath returns the path of a hidden file that belongs to the set with this first path.
func notePath(first, suffix string) string {
	if isFolder(first) {
		return filepath.Join(first, suffix)
	}
	return filepath.Join(filepath.Dir(first), "."+filepath.Base(first)+suffix)
}

// findNote returns the path of a note of the set. It prefers one that exists, because the run that left it may have named
// the files in another order.
func findNote(paths []string, suffix string) string {
	for _, path := range paths {
		note := notePath(path, suffix)
		if _, err := os.Lstat(note); err == nil {
			return note
		}
	}
	return notePath(paths[0], suffix)
}

func journalOf(paths []string) string { return findNote(paths, journalSuffix) }

// Write replaces the key and the chain, and makes the files trust the anchors. It stores all new contents first, because a
// key and a certificate in two files cannot change at once.
func (s *Set) Write(key crypto.Signer, chain, anchors []*x509.Certificate) error {
	if !belongsTo(chain, key) {
		return unusable(s.paths[0], errOtherKey)
	}
	changes, err := s.encode(key, chain, anchors)
	if err != nil {
		return err
	}

	data, err := json.Marshal(changes)
	if err == nil {
		err = atomicfile.Create(journalOf(s.paths), data, 0o600)
	}
	if err != nil {
		return notWritten(journalOf(s.paths), err)
	}
	return Finish(s.paths)
}

// Finish completes a Write that a crash or an error interrupted. If a file cannot be written, it puts the others back, and
// keeps the journal for the next call. It drops the journal if a person has replaced a file since.
func Finish(paths []string) error {
	journal := journalOf(paths)
	data, err := readAtMost(journal, maxJournal)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var changes []change
	if err == nil {
		err = json.Unmarshal(data, &changes)
	}
	if err != nil {
		return fault.Wrap(err, fault.Invalid, "bad-file", "%s cannot be read", journal).Do("run as the user who owns it")
	}

	for _, c := range changes {
		if !slices.Contains(paths, c.Path) && filepath.Dir(c.Path) != paths[0] {
			return fault.New(fault.Invalid, "bad-file", "an interrupted renewal also changes %s", c.Path).
				Do("name the same files as before; if these are copies, delete %s", journal)
		}
		now, err := read(c.Path)
		if err != nil {
			return unusable(c.Path, err)
		}
		if !bytes.Equal(now, c.Before) && !bytes.Equal(now, c.After) {
			return os.Remove(journal)
		}
	}

	if err := apply(changes); err != nil {
		return err
	}
	return os.Remove(journal)
}

// update is replaced by tests, which interrupt it.
var update = atomicfile.Update

func apply(changes []change) error {
	for i, c := range changes {
		c.sweep()
		if err := update(c.Path, c.After); err != nil {
			for _, written := range changes[:i] {
				err = errors.Join(err, update(written.Path, written.Before))
			}
			return notWritten(c.Path, err)
		}
	}
	return nil
}

// CheckWritable fails if Write could not store its journal, so that no certificate is requested for a key that would be lost.
func (s *Set) CheckWritable() error {
	probe := notePath(s.paths[0], probeSuffix)
	if err := atomicfile.Replace(probe, make([]byte, 64<<10), 0o600); err != nil {
		return notWritten(s.paths[0], err)
	}
	return os.Remove(probe)
}

func notWritten(path string, err error) error {
	return fault.Wrap(err, fault.Invalid, "not-written", "%s cannot be replaced", path).
		Do("run as root, or as the owner of the file and its folder")
}
