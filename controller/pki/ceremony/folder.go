package ceremony

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/host/filelock"
)

const (
	transcriptFile = "transcript.jsonl"
	sealedFile     = "root.keys.sealed"
	lockFile       = ".lock"
)

// folder is the directory of a ceremony. The transcript is authoritative: every other file except the sealed keys can
// be restored from it.
type folder struct {
	dir  string
	lock *os.File
	*record
	// wrote is called after each change on disk. Tests use it to simulate a power cut.
	wrote func(what string)
}

// openFolder locks and reads a folder that exists. It may be empty.
func openFolder(dir string, wrote func(string)) (*folder, error) {
	f := &folder{dir: dir, wrote: wrote}
	var err error
	if f.lock, err = os.OpenFile(filepath.Join(dir, lockFile), os.O_CREATE|os.O_RDWR, 0o600); err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "no-folder", "the folder of the ceremony cannot be used").
			Do("name the folder of `csm ca ceremony run`, on a medium that can be written")
	}
	locked, err := filelock.Try(f.lock)
	if err != nil {
		f.lock.Close()
		return nil, fault.Wrap(err, fault.Invalid, "no-folder", "the folder of the ceremony cannot be locked").
			Do("use a folder on a file system that supports locks")
	}
	if !locked {
		f.lock.Close()
		return nil, fault.New(fault.Conflict, "ceremony-running", "another csm works in %s", dir).
			Do("wait until it has ended; its window shows what it does")
	}
	if f.record, err = readRecord(dir); err != nil {
		f.close()
		return nil, err
	}
	return f, nil
}

// readRecord reads the transcript of a folder; an absent one is empty.
func readRecord(dir string) (*record, error) {
	path := filepath.Join(dir, transcriptFile)
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return &record{transcript: &transcript{}}, nil
	}
	if err == nil && info.Size() > maxTranscript {
		err = fault.New(fault.Invalid, "bad-transcript", "%s is larger than %d MB", path, maxTranscript>>20)
	}
	if err != nil {
		return nil, err
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "no-file", "the transcript cannot be read").Do("check the owner and mode of %s", path)
	}
	return replay(text)
}

func (f *folder) close() { _ = filelock.Release(f.lock) } // the file has no data to lose

func cannotWrite(err error) error {
	return fault.Wrap(err, fault.Unavailable, "cannot-write", "a file of the ceremony cannot be written").
		Do("make room or mount the medium, then run the same command again: it continues where it stopped")
}

// write replaces a file atomically and verifies it by reading it back.
func (f *folder) write(path string, data []byte, mode fs.FileMode) error {
	if err := atomicfile.Replace(path, data, mode); err != nil {
		return cannotWrite(err)
	}
	if back, err := os.ReadFile(path); err != nil || !bytes.Equal(back, data) {
		return cannotWrite(errors.Join(err, errors.New("what was read back from "+path+" is not what was written")))
	}
	f.wrote(filepath.Base(path))
	return nil
}

// append adds a line to the transcript, after checking it as a reader will.
func (f *folder) append(l Line) error {
	raw, err := f.next(l)
	if err != nil {
		return err
	}
	var read Line
	if err := json.Unmarshal(raw, &read); err != nil {
		return fault.Wrap(err, fault.Internal, "transcript", "a line of the transcript cannot be read back")
	}
	before := f.transcript
	after := *f.record
	after.transcript = &transcript{lines: before.lines}
	if err := after.take(read); err != nil {
		return fault.Wrap(err, fault.From(err).Code, "transcript", "a line of the transcript is wrong, and was not written")
	}
	t := &transcript{lines: before.lines, text: bytes.Clone(before.text), head: before.head}
	t.add(read, raw)
	if err := f.write(filepath.Join(f.dir, transcriptFile), t.text, 0o644); err != nil {
		return err
	}
	after.transcript = t
	f.record = &after
	return nil
}

// restore rewrites missing or changed files from the transcript.
func (f *folder) restore() error {
	for name, data := range f.files() {
		path := filepath.Join(f.dir, name)
		if there, err := os.ReadFile(path); err == nil && bytes.Equal(there, data) {
			continue
		}
		if err := f.write(path, data, 0o644); err != nil {
			return err
		}
	}
	return nil
}
