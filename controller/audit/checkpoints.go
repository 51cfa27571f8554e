package audit

import (
	"context"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Checkpoint is the size and root of the tree at one time, with the signatures of controllers.
type Checkpoint struct {
	Size uint64
	Time time.Time
	// Text is what the controllers sign. Signatures holds one line for each of them.
	Text, Signatures string
}

// Note returns the checkpoint as a signed note (c2sp.org/signed-note).
func (c Checkpoint) Note() string { return c.Text + "\n" + c.Signatures }

// Signers returns the names of the controllers that have signed.
func (c Checkpoint) Signers() (names []string) {
	for line := range strings.Lines(c.Signatures) {
		names = append(names, strings.Fields(line)[1])
	}
	return names
}

func readCheckpoints(ctx context.Context, q state.Querier, condition string, args ...any) ([]Checkpoint, error) {
	return state.Collect(ctx, q, func(row state.Scanner) (c Checkpoint, err error) {
		err = row.Scan(&c.Size, state.Millis(&c.Time), &c.Text, &c.Signatures)
		return c, err
	}, "SELECT size, time, text, signatures FROM audit_checkpoints "+condition, args...)
}

// SignedCheckpoints returns up to limit checkpoints that a majority of the voters has signed, newest first. Watch
// Checkpoints for the next one. An idle system makes none.
func SignedCheckpoints(ctx context.Context, q state.Querier, limit int) ([]Checkpoint, error) {
	return readCheckpoints(ctx, q, "WHERE missing = 0 ORDER BY size DESC LIMIT ?", limit)
}

// Key is a public key with which a controller has signed checkpoints.
type Key struct {
	// Verifier is the key in the format of signed notes: name, key ID and key, joined by "+".
	Verifier string
	Time     time.Time
}

// Keys returns all keys that ever signed a checkpoint, oldest first.
func Keys(ctx context.Context, q state.Querier) ([]Key, error) {
	return state.Collect(ctx, q, func(row state.Scanner) (k Key, err error) {
		err = row.Scan(&k.Verifier, state.Millis(&k.Time))
		return k, err
	}, "SELECT key, time FROM audit_keys ORDER BY time, key")
}
