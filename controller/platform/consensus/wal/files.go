package wal

import (
	"os"

	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/types"
)

// files makes log syncs cheap by writing zeros ahead of the data. raft-wal preallocates each segment, but the file
// system journals the first write to preallocated space. Each sync would then wait for the journal, and with it for
// other files' pending writes.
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
		if st, err := o.Stat(); err == nil { // without a size, no zeros are written ahead
			size = st.Size()
		}
	}
	return &file{WritableFile: w, size: size}, nil
}

// file is a segment that is written from its beginning to its end.
type file struct {
	types.WritableFile
	size int64
	// written is the offset up to which data or zeros were written.
	written int64
	// fresh marks a new file, whose first sync must also sync the folder.
	fresh bool
}

// ahead is how many bytes of zeros are written at once.
const ahead = 1 << 20

var zeros [ahead]byte

// WriteAt writes b. If that extends the written region, it also writes zeros where the next data will go.
func (f *file) WriteAt(b []byte, at int64) (int, error) {
	n, err := f.WritableFile.WriteAt(b, at)
	if end := at + int64(n); err == nil && end > f.written {
		f.written = end
		if more := min(ahead, f.size-end); more > 0 {
			if _, err := f.WritableFile.WriteAt(zeros[:more], end); err == nil { // the next write reports any error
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
