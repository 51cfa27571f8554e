package wal

import (
	"maps"
	"slices"
	"sync/atomic"

	"github.com/hashicorp/raft-wal/types"
)

// SegmentStarts returns the first index of each segment file, in order. A file keeps the bytes of deleted entries until
// all of its entries are deleted.
func (l *Log) SegmentStarts() ([]uint64, error) {
	starts, err := l.filer.List()
	return slices.Sorted(maps.Values(starts)), err
}

// EndSegment makes the next append the last one of the present segment file.
func (l *Log) EndSegment() { l.filer.endSegment.Store(true) }

// tail is a segment that can end before it is full.
type tail struct {
	types.SegmentWriter
	end *atomic.Bool
}

func (f filer) endable(w types.SegmentWriter, err error) (types.SegmentWriter, error) {
	if err != nil {
		return nil, err
	}
	return tail{w, f.endSegment}, nil
}

// Sealed is what raft-wal asks after each append. A segment that ends early has no index, which filer.Open allows.
func (t tail) Sealed() (sealed bool, indexStart uint64, err error) {
	sealed, indexStart, err = t.SegmentWriter.Sealed()
	return t.end.Swap(false) || sealed, indexStart, err
}
