package conversion

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/diskspace"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// The conversion holds three converted states at once: the snapshot that it writes, Raft's copy of that, and the new state.
// Each can have twice the old size, because a table is copied. Raft then begins a segment of its log before it deletes the old ones.
const copiesAtOnce, segmentBytes = 6, 128 << 20

// CheckRoom refuses a conversion of the state in dir that could fill its disk.
func CheckRoom(dir string) error {
	files, err := filepath.Glob(filepath.Join(dir, "[0-9]*", "state.db*"))
	if err != nil {
		return err
	}
	needed := uint64(segmentBytes)
	for _, path := range files {
		if info, err := os.Stat(path); err == nil { // SQLite may have deleted its write-ahead log meanwhile
			needed += copiesAtOnce * uint64(info.Size())
		}
	}

	free, err := diskspace.FreeBytes(dir)
	if err != nil {
		return fmt.Errorf("measure the disk: %w", err)
	}
	if free < needed {
		return fault.New(fault.Exhausted, "conversion-failed", "the conversion needs %d MB in %s, and %d MB are free", needed/1e6, dir, free/1e6).
			Do("free or add disk space; nothing was changed")
	}
	return nil
}
