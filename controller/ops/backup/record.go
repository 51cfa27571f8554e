package backup

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"filippo.io/age"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// The record of ended access is the state's journal, in files beside the backups. Each is an age file whose key is sealed under the
// system's data keys. So only a backup's keys open it, and only a holder of those keys can write one.
const (
	// RecordExtension is the suffix of a file of the record.
	RecordExtension = ".csmended"
	recordStanza    = "csm-data-key"
	// maxRecordFile bounds what is read of one file, in bytes. maxRecordKeys bounds the keys that are tried.
	maxRecordFile = 256 << 20
	maxRecordKeys = 64
)

// recordPrefix begins with a zero, because scripts take the folder's last name for the newest backup.
func recordPrefix(system string) string { return "0-ended-" + system + "-" }

// DataKeys seals and opens the files of the record. *keyring.Keyring implements it.
type DataKeys interface {
	Unsealed() bool
	SealUnderEach(ctx context.Context, aad string, plaintext keyring.Secret) ([][]byte, error)
	Open(ctx context.Context, aad string, blob []byte) (keyring.Secret, error)
}

// span says that a file holds all entries with an index in (After, Through].
type span struct {
	// Era is the first index of the writer's era. Each era has its own files, so none overwrites the record of a lost period.
	Era     uint64 `json:"era"`
	After   uint64 `json:"after"`
	Through uint64 `json:"through"`
	// TimeMs is a time at which no later entry existed.
	TimeMs int64 `json:"time"`
	// BlindBefore is the first index after a restore that lacked the record, or 0. The writer does not know all that ended before it.
	BlindBefore uint64 `json:"blindBefore,omitempty"`
	// IsFull means that the next entry begins a new file.
	IsFull bool `json:"full,omitempty"`
}

func (s span) fileName(system string) string {
	return fmt.Sprintf("%s%d-%d%s", recordPrefix(system), s.Era, s.After, RecordExtension)
}

// furthest follows spans without a gap from an index, and returns the last one.
func furthest(spans []span, from uint64) (last span, isFound bool) {
	slices.SortFunc(spans, func(a, b span) int { return cmp.Or(cmp.Compare(a.After, b.After), cmp.Compare(a.TimeMs, b.TimeMs)) })
	for _, s := range spans {
		if s.After <= from && s.Through >= from {
			last, from, isFound = s, s.Through, true
		}
	}
	return last, isFound
}

// reach is furthest, but follows a blind span only if the others have no gap from the index to their end.
func reach(spans []span, from uint64) (last span, isFound bool) {
	sighted := slices.DeleteFunc(slices.Clone(spans), func(s span) bool { return s.BlindBefore > from })
	last, isFound = furthest(sighted, from)
	if !isFound || slices.ContainsFunc(sighted, func(s span) bool { return s.Through > last.Through }) {
		return last, isFound
	}
	return furthest(spans, from)
}

// part is the content of one file.
type part struct {
	span
	Entries []partEntry `json:"entries"`
}

type partEntry struct {
	Index uint64          `json:"index"`
	Body  json.RawMessage `json:"body"`
}

// recordKey is an age recipient and identity for the data keys of one system.
type recordKey struct {
	ctx    context.Context
	keys   DataKeys
	system string
}

func (k recordKey) aad() string { return "csm ended access v1 " + k.system }

// Wrap implements age.Recipient.
func (k recordKey) Wrap(fileKey []byte) (stanzas []*age.Stanza, _ error) {
	blobs, err := k.keys.SealUnderEach(k.ctx, k.aad(), keyring.NewSecret(slices.Clone(fileKey)))
	for _, blob := range blobs[:min(len(blobs), maxRecordKeys)] {
		stanzas = append(stanzas, &age.Stanza{Type: recordStanza, Body: blob})
	}
	return stanzas, err
}

// Unwrap implements age.Identity. The state may be older than some of the keys.
func (k recordKey) Unwrap(stanzas []*age.Stanza) ([]byte, error) {
	for _, s := range stanzas[:min(len(stanzas), maxRecordKeys)] {
		if fileKey, err := k.keys.Open(k.ctx, k.aad(), s.Body); err == nil {
			return fileKey.Reveal(), nil
		}
	}
	return nil, age.ErrIncorrectIdentity
}

func (k recordKey) seal(p part) ([]byte, error) {
	var file bytes.Buffer
	w, err := age.Encrypt(&file, k)
	if err != nil {
		return nil, fmt.Errorf("encrypt the record of ended access: %w", err)
	}
	err = errors.Join(json.NewEncoder(w).Encode(p), w.Close())
	return file.Bytes(), err
}

var errNotAuthentic = errors.New("it is damaged, or was not written with the keys of this system")

// open returns the first version of a file that is authentic.
func (k recordKey) open(f recordFile) (part, error) {
	problem := errNotAuthentic
	for _, open := range f.versions {
		content, err := readAll(k.ctx, open)
		if err != nil {
			problem = err
			continue
		}

		var p part
		plain, err := age.Decrypt(bytes.NewReader(content), k)
		if err == nil {
			content, err = io.ReadAll(plain) // only its end proves that it is whole
		}
		if err == nil && json.Unmarshal(content, &p) == nil {
			return p, nil
		}
	}
	return part{}, problem
}

func readAll(ctx context.Context, open opening) ([]byte, error) {
	r, err := open(ctx)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return io.ReadAll(io.LimitReader(r, maxRecordFile))
}

// Record is the access that ended after a state, as far as its files were found.
type Record struct {
	// Entries are in the order of their indexes.
	Entries []state.JournalEntry
	// Through is the last index up to which Entries is complete, and Time is when that was the newest. Both are zero if no file
	// covers the state.
	Through uint64
	Time    time.Time
	// Last is the highest index that any file knows. It exceeds Through if there is a gap.
	Last uint64
	// Problems names what could not be read or authenticated.
	Problems []string
}

// Place returns the folder or bucket that holds the file.
func (f File) Place() Place {
	if f.bucket != nil {
		return Place{To: f.bucket.Location(""), Bucket: f.bucket}
	}
	dir, _ := filepath.Abs(filepath.Dir(f.Path)) // the file was opened, so the working folder exists
	return Place{To: NormalLocation(dir), Folder: dir}
}

// ReadRecord reads the record of a system from all places, for a state at an index.
func ReadRecord(ctx context.Context, places []Place, keys DataKeys, system string, index uint64) (r Record) {
	var spans []span
	key, byIndex, searched := recordKey{ctx, keys, system}, map[uint64][]state.JournalEntry{}, map[string]bool{}
	for _, place := range places {
		dest := place.destination(system)
		if searched[dest.location("")] {
			continue
		}
		searched[dest.location("")] = true

		files, err := dest.recordFiles(ctx)
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			r.Problems = append(r.Problems, fmt.Sprintf("%s cannot be read: %v", place.To, err))
		}
		for _, f := range files {
			p, err := key.open(f)
			if err != nil {
				r.Problems = append(r.Problems, fmt.Sprintf("%s/%s is ignored: %v", strings.TrimSuffix(place.To, "/"), f.name, err))
				continue
			}
			spans, r.Last = append(spans, p.span), max(r.Last, p.Through)
			maps.Copy(byIndex, p.entriesAfter(index)) // files may overlap
		}
	}

	for _, at := range slices.Sorted(maps.Keys(byIndex)) {
		r.Entries = append(r.Entries, byIndex[at]...)
	}
	if last, isFound := reach(spans, index); isFound {
		r.Through, r.Time = last.Through, state.Time(last.TimeMs)
	}
	return r
}

func (p part) entriesAfter(index uint64) map[uint64][]state.JournalEntry {
	byIndex := map[uint64][]state.JournalEntry{}
	for _, e := range p.Entries {
		if e.Index > index {
			byIndex[e.Index] = append(byIndex[e.Index], state.JournalEntry{Index: e.Index, Body: e.Body})
		}
	}
	return byIndex
}
