package restart

import (
	"bytes"
	"errors"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// maxUpdates is how often update tries a file that another program changes at the same time.
const maxUpdates = 3

var errChanged = errors.New("the file has changed since it was read")

// update replaces a file with what change makes of its content. If another program writes the file meanwhile, it starts again
// from that content. Editors take no lock, so a write between the last comparison and the rename can still be lost.
func update(path string, change func(present []byte) ([]byte, error)) error {
	for range maxUpdates {
		present, err := readFile(path)
		if err != nil {
			return err
		}
		changed, err := change(present)
		if err != nil || bytes.Equal(changed, present) {
			return err
		}

		if err := rewrite(path, present, changed); !errors.Is(err, errChanged) {
			return unwritable(err, path)
		}
	}

	return fault.New(fault.Unavailable, "yaml-unwritable", "cannot write %s: another program keeps changing it", path).
		Do("stop that program")
}
