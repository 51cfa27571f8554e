package restart

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/yamledit"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// Files beside cassandra.yaml.
const (
	// editSuffix ends the name of the editRecord.
	editSuffix = ".csm-edit"
	// keptSuffix and a number end the name of a cassandra.yaml whose edits a restore could not keep. CSM never removes one.
	keptSuffix = ".csm-kept-"
)

// editedSections are the sections in which an edit changes single keys.
var editedSections = []string{nodeconfig.InternodeSection, nodeconfig.ClientSection, nodeconfig.AuditSection}

// An editRecord tells the helper's last edit from the edits that others have made since.
type editRecord struct {
	// Previous and Written are the digests of the file before and after the edit.
	Previous string      `json:"previous"`
	Written  string      `json:"written"`
	Keys     []editedKey `json:"keys"`
}

// An editedKey has its values as YAML. An empty value stands for a missing key.
type editedKey struct {
	Section string `json:"section,omitempty"`
	Key     string `json:"key"`
	From    string `json:"from,omitempty"`
	To      string `json:"to,omitempty"`
}

func contentDigest(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data)) }

// recordEdit saves what a restore needs to undo an edit of the file at path.
func recordEdit(path string, previous, written []byte) error {
	keys, err := editedKeys(previous, written)
	if err != nil {
		return notEditable(err.Error())
	}
	record, _ := json.Marshal(editRecord{contentDigest(previous), contentDigest(written), keys}) // cannot fail for strings

	if err := atomicfile.Replace(path+BackupSuffix, previous, 0o600); err != nil {
		return unwritable(err, path+BackupSuffix)
	}
	return unwritable(atomicfile.Replace(path+editSuffix, record, 0o600), path+editSuffix)
}

// readEditRecord returns nil unless the record belongs to previous. A stored copy may have no record.
func readEditRecord(path string, previous []byte) *editRecord {
	var record editRecord
	data, err := readFile(path + editSuffix)
	if err != nil || json.Unmarshal(data, &record) != nil {
		return nil
	}
	if record.Previous != contentDigest(previous) {
		return nil
	}
	return &record
}

// editedKeys lists the keys that differ between two files.
func editedKeys(previous, written []byte) (keys []editedKey, err error) {
	for _, section := range append([]string{""}, editedSections...) {
		from, err := yamledit.Entries(previous, section)
		if err != nil {
			return nil, err
		}
		to, err := yamledit.Entries(written, section)
		if err != nil {
			return nil, err
		}

		both := maps.Clone(from)
		maps.Copy(both, to)
		for _, key := range slices.Sorted(maps.Keys(both)) {
			isSection := section == "" && slices.Contains(editedSections, key)
			if from[key] != to[key] && !isSection {
				keys = append(keys, editedKey{section, key, from[key], to[key]})
			}
		}
	}
	return keys, nil
}

// undo gives the edited keys of data their previous values. overwrites is true if another program had changed one of them too.
func (e *editRecord) undo(data []byte) (_ []byte, overwrites bool, err error) {
	// Keys come back before others go, because a section must not be empty in between.
	for _, wasSet := range []bool{true, false} {
		for _, k := range e.Keys {
			if (k.From != "") != wasSet {
				continue
			}
			entries, err := yamledit.Entries(data, k.Section)
			if err != nil {
				return nil, false, err
			}

			value := entries[k.Key]
			if value == k.From {
				continue
			}
			overwrites = overwrites || value != k.To

			section, key := k.Section, k.Key
			if isLastKey := !wasSet && len(entries) == 1; isLastKey && section != "" {
				section, key = "", section
			}
			if data, err = yamledit.Set(data, section, key, k.From); err != nil {
				return nil, false, err
			}
		}
	}
	return data, overwrites, nil
}

// Restore implements Host.
func (s Site) Restore(_ context.Context, want nodeconfig.Settings) error {
	return s.restore(want, false)
}

// RestoreWhole implements Host.
func (s Site) RestoreWhole(_ context.Context, want nodeconfig.Settings) error {
	return s.restore(want, true)
}

func (s Site) restore(want nodeconfig.Settings, whole bool) error {
	path, err := resolve(s.Config)
	if err != nil {
		return err
	}
	if err := s.writeEnv(s.envFor(want.JVM, s.hasJMXRecord())); err != nil {
		return err
	}

	previous, err := readFile(path + BackupSuffix)
	if err != nil {
		return err
	}
	settings, err := s.settingsOf(previous)
	if err != nil || !nodeconfig.Same(&settings, &want) {
		return fault.New(fault.Refused, "no-yaml-copy", "%s does not have the settings that Cassandra ran with", path+BackupSuffix).
			Do("put the previous cassandra.yaml back yourself")
	}
	record := readEditRecord(path, previous)

	return update(path, func(present []byte) ([]byte, error) {
		if err := s.guardAccess(path, present, settings); err != nil {
			return nil, err
		}

		restored, losesEdits := previous, !bytes.Equal(present, previous)
		switch {
		case record == nil:
		case record.Written == contentDigest(present):
			losesEdits = false
		case !whole:
			if undone, overwrites, err := record.undo(present); err == nil && s.hasSettings(undone, settings) {
				restored, losesEdits = undone, overwrites
			}
		}

		if losesEdits {
			return restored, keepCopy(path, present)
		}
		return restored, nil
	})
}

func (s Site) hasSettings(data []byte, want nodeconfig.Settings) bool {
	have, err := s.settingsOf(data)
	return err == nil && nodeconfig.Same(&have, &want)
}

// keepCopy writes data beside path, under a name that no earlier copy has.
func keepCopy(path string, data []byte) error {
	for number := 1; ; number++ {
		name := path + keptSuffix + strconv.Itoa(number)
		if err := atomicfile.Create(name, data, 0o600); !errors.Is(err, fs.ErrExist) {
			return unwritable(err, name)
		}
	}
}

// keptCopies returns the time of each file of keepCopy, by its path. The time tells a new copy from a deleted one of that name.
func (s Site) keptCopies() map[string]int64 {
	path, err := filepath.EvalSymlinks(s.Config)
	if err != nil {
		return nil
	}
	folder, name := filepath.Split(path)
	entries, _ := os.ReadDir(folder) // the copies are kept all the same

	copies := map[string]int64{}
	for _, entry := range entries {
		if !strings.HasPrefix(entry.Name(), name+keptSuffix) {
			continue
		}
		if info, err := entry.Info(); err == nil {
			copies[folder+entry.Name()] = info.ModTime().UnixNano()
		}
	}
	return copies
}
