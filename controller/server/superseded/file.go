// Package superseded is the part of the server for the controllers that a recovery has left behind. On such a controller it keeps
// the stop on disk, and refuses every client. On the recovered system it reports them.
//
// Once the stop is saved, only `csm-controller reset-identity` or `csm-controller recover` ends it.
package superseded

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/former"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// path is beside the key that the recovery has shut out, so that a reset moves both aside.
func path(d datadir.Dir) string { return d.Path("identity", "superseded.json") }

// Save makes a stop survive restarts.
func Save(d datadir.Dir, stop former.Stop) error {
	text, err := json.MarshalIndent(stop, "", "  ")
	if err != nil {
		return fmt.Errorf("encode the stop: %w", err)
	}
	return atomicfile.Replace(path(d), append(text, '\n'), 0o600)
}

// Load returns the saved stop, or nil if there is none.
func Load(d datadir.Dir) (*former.Stop, error) {
	text, err := os.ReadFile(path(d))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}

	stop := &former.Stop{}
	if err == nil {
		err = json.Unmarshal(text, stop)
	}
	if err != nil {
		return nil, fault.Wrap(err, fault.Internal, "broken-installation", "a recovery has stopped this controller, and %s cannot be read", path(d)).
			Do("run `csm-controller reset-identity`, and join it again")
	}
	return stop, nil
}

// Forget deletes the saved stop, if there is one.
func Forget(d datadir.Dir) error {
	if err := os.Remove(path(d)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("delete the stop of an earlier recovery: %w", err)
	}
	return nil
}
