package state_test

import (
	"bytes"
	"os"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"
)

// Restarting the WAL blocks writers, so a checkpoint restarts only a long one. The file must not keep growing.
func TestALongLogBeginsAnew(t *testing.T) {
	m := open(t, t.TempDir())
	size := func() int64 {
		st, err := os.Stat(m.Path() + "-wal")
		if err != nil {
			t.Fatal(err)
		}
		return st.Size()
	}
	write := func() { m.mustDo(wrapperspb.Bytes(bytes.Repeat([]byte{7}, 120<<10))) }
	for size() <= 70<<20 {
		write()
	}
	m.Checkpoint()
	grown := size()
	for range 100 {
		write()
	}
	if now := size(); grown == 0 || now != grown {
		t.Errorf("the log's file had %d MiB and then %d: its room is not used again", grown>>20, now>>20)
	}
	for size() <= 140<<20 {
		write()
	}
	m.Checkpoint()
	if n := size(); n != 0 {
		t.Errorf("after a burst the log's file has %d MiB", n>>20)
	}
}

// SQLite restarts a WAL by itself once every page is copied, and keeps the size of the file. A table copy waits for that
// file to shrink.
func TestALargeFileWithAShortLogIsTruncated(t *testing.T) {
	m := open(t, t.TempDir())
	for range 1200 { // 140 MiB
		m.mustDo(wrapperspb.Bytes(bytes.Repeat([]byte{7}, 120<<10)))
	}

	// Beside a pinned reader, the checkpoint copies every page and leaves the restart to the next write.
	pinned, err := m.Pin()
	if err != nil {
		t.Fatalf("pin the state: %v", err)
	}
	m.Checkpoint()
	pinned.Release()
	m.mustDo(wrapperspb.Bytes([]byte{7}))

	if !m.Backlogged() {
		t.Fatal("Backlogged before the next checkpoint: got false, want true")
	}

	m.CheckpointIfDue()

	if m.Backlogged() {
		t.Error("Backlogged after the next checkpoint: got true, want false")
	}
}

func TestAShortLogWaitsForMorePages(t *testing.T) {
	m := open(t, t.TempDir())
	m.Checkpoint()
	reachesFile := func(value []byte, times int) bool {
		for range times {
			m.mustDo(wrapperspb.Bytes(value))
		}
		m.CheckpointIfDue()
		st, err := os.Stat(m.Path())
		if err != nil {
			t.Fatal(err)
		}
		return st.Size() > int64(len(value)*times)
	}
	value := bytes.Repeat([]byte{7}, 120<<10)
	if reachesFile(value, 2) {
		t.Error("a short log was copied at once")
	}
	if !reachesFile(value, 10) {
		t.Error("a long log was not copied")
	}
}
