package wal

import (
	"os"

	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/types"
)

// files makes a sync of the log cheap. raft-wal reserves the room of a segment, but a file system notes in its journal when reserved room is
// written for the first time: each sync would then wait until the journal, and with it what other files have to write, is on the disk.
type files struct{ *fs.FS }

func (f files) Create(dir, name string, size uint64) (types.WritableFile, error) {
	w, err := f.FS.Create(dir, name, size)
	if err != nil {
		return nil, err
	}
	return &file{WritableFile: w, size: int64(size), fresh: true}, nil
}

func (f files) OpenWriter(dir, name string) (types.WritableFile, error) {
	w, err := f.FS.OpenWriter(dir, name)
	if err != nil {
		return nil, err
	}
	size := int64(0)
	if o, ok := w.(*os.File); ok {
		if st, err := o.Stat(); err == nil { // without a size nothing is written ahead
			size = st.Size()
		}
	}
	return &file{WritableFile: w, size: size}, nil
}

// file is a segment that is written from its beginning to its end.
type file struct {
	types.WritableFile
	size int64
	// written is up to where something was written, be it zeros.
	written int64
	// fresh is a file whose first sync must also sync the folder.
	fresh bool
}

// ahead is how much is written at once.
const ahead = 1 << 20

var zeros [ahead]byte

// WriteAt writes zeros behind the data now and then, where the next data will be.
func (f *file) WriteAt(b []byte, at int64) (int, error) {
	n, err := f.WritableFile.WriteAt(b, at)
	if end := at + int64(n); err == nil && end > f.written {
		f.written = end
		if more := min(ahead, f.size-end); more > 0 {
			if _, err := f.WritableFile.WriteAt(zeros[:more], end); err == nil { // else the next data will meet the error
				f.written += more
			}
		}
	}
	return n, err
}

func (f *file) Sync() error {
	if f.fresh {
		f.fresh = false
		return f.WritableFile.Sync()
	}
	return syncData(f.WritableFile)
}
