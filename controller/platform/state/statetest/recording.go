package statetest

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/gob"
	"errors"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// A recording is a part of a log, with what the recording release made of it. Controllers of two releases apply one log, so a
// later release must make the same of it.
type recording struct {
	Snapshot []byte
	// Query selects one column of text. It shows where a replay begins to differ.
	Query    string
	Entries  []recordedEntry
	Checksum [32]byte
}

type recordedEntry struct {
	Index uint64
	Data  []byte
	// Rows is the result of the query after the entry. It is empty if that has not changed.
	Rows string
}

// Snapshot returns the present state in the form that Store.Restore takes.
func (l *Log) Snapshot(t testing.TB) []byte {
	t.Helper()
	pinned, err := l.Store.Pin()
	if err != nil {
		t.Fatalf("pin the state: %v", err)
	}
	defer pinned.Release()

	var out bytes.Buffer
	if _, err := pinned.Write(&out); err != nil {
		t.Fatalf("write the snapshot: %v", err)
	}
	return out.Bytes()
}

// Restore replaces the state with a snapshot.
func (l *Log) Restore(t testing.TB, snapshot []byte) {
	t.Helper()
	if err := l.Store.Restore(io.NopCloser(bytes.NewReader(snapshot))); err != nil {
		t.Fatalf("restore the snapshot: %v", err)
	}
}

// Record writes the state, and all commands until the end of the test, into a file for Replay.
func (l *Log) Record(t testing.TB, path, query string) {
	t.Helper()
	r, last := recording{Snapshot: l.Snapshot(t), Query: query}, ""

	l.applied = func(entry *raft.Log) {
		e := recordedEntry{Index: entry.Index, Data: entry.Data}
		if rows := l.rows(t, query); rows != last {
			e.Rows, last = rows, rows
		}
		r.Entries = append(r.Entries, e)
	}

	t.Cleanup(func() {
		marker := state.Proposal{Actor: "system", Command: &clusterv1.Marker{}}
		if _, err := l.Propose(context.Background(), marker); err != nil {
			t.Fatalf("propose the marker: %v", err)
		}
		r.Checksum = l.checksum(t)

		var out bytes.Buffer
		packer, _ := gzip.NewWriterLevel(&out, gzip.BestCompression) // the level is valid
		if err := errors.Join(gob.NewEncoder(packer).Encode(r), packer.Close(), os.WriteFile(path, out.Bytes(), 0o644)); err != nil {
			t.Errorf("write the recording: %v", err)
		}
	})
}

// Replay applies a file of Record, and fails unless the state ends as it did then.
func Replay(t testing.TB, path string, modules ...state.Module) {
	t.Helper()
	r, l, want := readRecording(t, path), Released(Measured{t}, modules...), ""
	l.Restore(t, r.Snapshot)

	for _, e := range r.Entries {
		l.Store.Apply(&raft.Log{Index: e.Index, Term: 1, Type: raft.LogCommand, Data: e.Data})
		if e.Rows != "" {
			want = e.Rows
		}
		if got := l.rows(t, r.Query); got != want {
			t.Fatalf("after entry %d: got\n%s\nwant\n%s", e.Index, got, want)
		}
	}

	if got := l.checksum(t); got != r.Checksum {
		t.Errorf("the checksum of the state: got %x, want %x", got, r.Checksum)
	}
}

func readRecording(t testing.TB, path string) (r recording) {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatalf("read the recording: %v", err)
	}

	unpacker, err := gzip.NewReader(bytes.NewReader(data))
	if err == nil {
		err = gob.NewDecoder(unpacker).Decode(&r)
	}
	if err != nil {
		t.Fatalf("unpack %s: %v", path, err)
	}
	return r
}

func (l *Log) rows(t testing.TB, query string) string {
	t.Helper()
	rows, err := state.Read(context.Background(), l.Store, func(ctx context.Context, q state.Querier) ([]string, error) {
		return state.Collect(ctx, q, state.Text, query)
	})
	if err != nil {
		t.Fatalf("query the state: %v", err)
	}
	return strings.Join(rows, "\n") + "\n"
}

// checksum needs a marker as the last entry.
func (l *Log) checksum(t testing.TB) [32]byte {
	t.Helper()
	sum, _, err := l.Store.Checksum(context.Background(), l.Store.Applied())
	if err != nil {
		t.Fatalf("compute the checksum: %v", err)
	}
	return sum
}
