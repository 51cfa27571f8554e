package wal

import (
	"errors"
	"slices"
	"testing"

	"github.com/hashicorp/raft"
)

func TestASegmentThatEndedEarlyIsReadAndDeletedLikeAnother(t *testing.T) {
	dir := t.TempDir()
	l := open(t, dir)
	l.EndSegment()
	if err := errors.Join(l.StoreLogs(entries(1, 10)), l.StoreLogs(entries(11, 20)), l.StoreLogs(entries(21, 30)), l.Close()); err != nil {
		t.Fatal(err)
	}

	l = open(t, dir)
	defer l.Close()
	for i := uint64(1); i <= 30; i++ {
		if err := l.GetLog(i, new(raft.Log)); err != nil {
			t.Fatalf("entry %d: %v", i, err)
		}
	}

	for _, c := range []struct {
		deleteThrough uint64
		want          []uint64
	}{{9, []uint64{1, 11}}, {10, []uint64{11}}} {
		if err := l.DeleteRange(0, c.deleteThrough); err != nil {
			t.Fatal(err)
		}
		if got, err := l.SegmentStarts(); err != nil || !slices.Equal(got, c.want) {
			t.Errorf("deleted through %d: got %v and %v, want %v", c.deleteThrough, got, err, c.want)
		}
	}
}
