package audit

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/mod/sumdb/note"

	"github.com/cassandra-security-manager/csm/controller/audit/auditfile"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

var forkFound = events.Type{Name: "audit.fork", Severity: events.Critical, Security: true,
	Doc: "The log no longer begins with what a controller signed earlier. A restore does that; so does tampering."}

// Witness is each controller's part: it signs checkpoints. Its key and the last checkpoint that it signed are in Dir,
// outside the replicated state, so that neither a backup nor another controller can replace them.
type Witness struct {
	Audit  Log
	Log    state.Log
	Events *events.Recorder
	// Keyring seals the key.
	Keyring         Keyring
	Controller, Dir string
}

// Cosign signs the newest checkpoint, unless this controller already has, or is sealed.
func (w Witness) Cosign(ctx context.Context) error {
	if !w.Keyring.Unsealed() {
		return nil
	}
	if err := w.sealOldKey(ctx); err != nil {
		return err
	}

	newest, err := state.Read(ctx, w.Audit.Store, func(ctx context.Context, q state.Querier) ([]Checkpoint, error) {
		return readCheckpoints(ctx, q, "ORDER BY size DESC LIMIT 1")
	})
	if err != nil || len(newest) == 0 || slices.Contains(newest[0].Signers(), w.Controller) {
		return err
	}
	c, err := auditfile.ParseCheckpoint(newest[0].Text)
	if err != nil {
		return err
	}
	if root, err := w.Audit.Root(ctx, c.Size); err != nil {
		return err
	} else if root != c.Root {
		return fmt.Errorf("checkpoint %d does not match this controller's audit events, so it is not signed", c.Size)
	}
	if err := w.checkHistory(ctx, c); err != nil {
		return err
	}
	signer, key, err := w.loadKey(ctx)
	if err != nil {
		return err
	}
	signed, err := note.Sign(&note.Note{Text: newest[0].Text}, signer)
	if err != nil {
		return err
	}
	if err := w.write("checkpoint", string(signed)); err != nil {
		return err
	}
	_, err = w.Log.Propose(ctx, state.Proposal{Actor: "system", Command: &clusterv1.CosignCheckpoint{
		Size: c.Size, Key: key, Signature: strings.TrimPrefix(string(signed), newest[0].Text+"\n")}})
	return err
}

// checkHistory records an event if the tree does not begin with the checkpoint that this controller signed last. The
// controller then signs the new history, because a restore must not stop the log for ever.
func (w Witness) checkHistory(ctx context.Context, now auditfile.Checkpoint) error {
	saved, err := os.ReadFile(filepath.Join(w.Dir, "checkpoint"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	last, err := auditfile.ParseCheckpoint(string(saved))
	if err != nil {
		return fmt.Errorf("read %s (delete it if it is damaged): %w", filepath.Join(w.Dir, "checkpoint"), err)
	}
	if last.Origin != now.Origin {
		return nil // the folder belonged to another system
	}
	root, err := w.Audit.Root(ctx, last.Size)
	if err != nil && !fault.HasReason(err, "beyond-tree") || root == last.Root {
		return err
	}
	e := forkFound.On(resource.Controller(w.Controller)).With("signedSize", strconv.FormatUint(last.Size, 10))
	e.Message = fmt.Sprintf("the audit log no longer begins with the %d events that %s signed earlier", last.Size,
		w.Controller)
	return w.Events.RecordNow(ctx, e.With("signedCheckpoint", string(saved)))
}

func (w Witness) write(name, content string) error {
	if err := os.MkdirAll(w.Dir, 0o700); err != nil {
		return err
	}
	return atomicfile.Replace(filepath.Join(w.Dir, name), []byte(content), 0o600)
}
