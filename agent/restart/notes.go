package restart

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// jmxNote is the name of the JMX record. All users may read it.
const jmxNote = nodeconfig.EnvFile + cassandra.JMXRecordSuffix

// notes is the content of Site.Notes: a copy of the helper's lasting files beside cassandra.yaml.
type notes struct {
	Place place `json:"place"`
	// Files has their content, by the keys of place.paths.
	Files map[string][]byte `json:"files"`
}

// A place is where a cassandra.yaml really is. Inode is that of its folder, which another may replace under the same path.
type place struct {
	YAML   string `json:"yaml"`
	Folder string `json:"folder"`
	Inode  uint64 `json:"inode"`
}

func placeOf(config string, follow func(string) (string, error)) (place, error) {
	yaml, badFile := follow(config)
	folder, badFolder := follow(filepath.Dir(config))
	return place{yaml, folder, inodeOf(folder)}, errors.Join(badFile, badFolder)
}

func (p place) paths() map[string]string {
	return map[string]string{wayBackSuffix: p.YAML + wayBackSuffix, keysSuffix: p.YAML + keysSuffix, jmxNote: filepath.Join(p.Folder, jmxNote)}
}

func (p place) readNotes() (notes, error) {
	n := notes{Place: p, Files: map[string][]byte{}}
	for name, path := range p.paths() {
		data, err := readFile(path)
		if err == nil {
			n.Files[name] = data
		} else if !errors.Is(err, fs.ErrNotExist) {
			return n, err
		}
	}
	return n, nil
}

func (p place) writeNotes(files map[string][]byte) error {
	for name, path := range p.paths() {
		var err error
		switch data, exists := files[name]; {
		case !exists:
			err = os.Remove(path)
		case name == jmxNote:
			err = atomicfile.Replace(path, data, 0o644)
		default:
			err = atomicfile.Replace(path, data, 0o600)
		}

		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return unwritable(err, path)
		}
	}
	return nil
}

// SyncNotes brings the notes to a cassandra.yaml that is in another folder now, and otherwise updates their copy. A note that an
// operator deletes thus stays deleted. It does nothing where this user cannot keep the copy.
func (s Site) SyncNotes() error {
	here, err := placeOf(s.Config, resolve)
	if err != nil || s.Notes == "" || !s.ManageYAML {
		return nil //nolint:nilerr // the request that needs the file reports it
	}

	var last notes
	saved, err := readFile(s.Notes)
	if err == nil && json.Unmarshal(saved, &last) == nil && last.Place != here {
		if atomicfile.Replace(s.Notes, saved, 0o600) != nil {
			return nil //nolint:nilerr // the next call would carry the same notes again, over newer ones
		}
		if err := here.writeNotes(last.newest().Files); err != nil {
			return fmt.Errorf("bring CSM's notes from %s: %w", last.Place.Folder, err)
		}
	} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil //nolint:nilerr // the copy belongs to root's helper
	}

	now, err := here.readNotes()
	data, _ := json.Marshal(now) // cannot fail for strings and bytes
	isNeeded := saved != nil || len(now.Files) > 0
	if err == nil && isNeeded && string(data) != string(saved) {
		_ = atomicfile.Replace(s.Notes, data, 0o600) // the folder of agent.yaml may be read-only
	}
	return nil
}

// newest prefers the files themselves to their copy, while their cassandra.yaml exists.
func (n notes) newest() notes {
	if still, err := placeOf(n.Place.YAML, resolve); err != nil || still != n.Place {
		return n
	}
	if files, err := n.Place.readNotes(); err == nil {
		return files
	}
	return n
}

// FetchNotes has the helper bring its notes, if cassandra.yaml is in another folder than at the last call. If it returns true, the
// caller must read the file again.
func (r *Runner) FetchNotes(ctx context.Context) (reread bool) {
	here, err := placeOf(r.Site.Config, filepath.EvalSymlinks)
	if err != nil || here == r.place || !r.Site.ManageYAML || r.HookRuns() {
		return false
	}
	r.place = here

	ctx, cancel := context.WithTimeout(ctx, helperFor)
	defer cancel()
	return r.Host.CheckWrite(ctx) == nil // any request brings them, and Runner.CheckWrite reports a failure
}
