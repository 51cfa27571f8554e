package domain

import (
	"context"
	"errors"
	"log/slog"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Quorum is the control plane as the API sees it: consensus, plus the key handling that membership changes need.
type Quorum struct {
	*consensus.Node
	// Controller is the name of this controller.
	Controller string
	Keyring    *keyring.Keyring
	Logger     *slog.Logger
}

// Remove removes a controller and then rotates the data key, because that controller knows the old one. Keys sealed
// under the old data key are resealed, and those that the controller could open are logged. If the rotation fails,
// calling Remove again completes it.
func (q Quorum) Remove(ctx context.Context, name, actor, reason string) error {
	if name == q.Controller {
		return fault.New(fault.Refused, "own-removal", "%s cannot replace the data key that it holds itself", name).
			Do("ask another controller: --server https://…")
	}
	if err := q.Keyring.CheckRemoval(ctx, name); err != nil {
		return err
	}
	removed := q.Node.Remove(ctx, name, actor, reason)
	if removed != nil && !fault.Is(removed, fault.NotFound) {
		return removed
	}
	held, err := q.Keyring.Holds(ctx, name)
	if err != nil || !held {
		return errors.Join(removed, err)
	}
	rotation, err := q.Keyring.Rotate(ctx, name, actor, "controller "+name+" was removed")
	if err != nil {
		return fault.Wrap(err, fault.Partial, "not-rotated", "%s is removed, but it still knows the data key", name).
			Do("remove it once more: csm system remove %s", name)
	}
	q.Logger.Warn("a controller was removed and the data key replaced", "removed", name, "resealed", rotation.Resealed,
		"known_to_removed", rotation.Exposed)
	return nil
}

// Approved wraps the data key for a newly approved controller.
func (q Quorum) Approved(ctx context.Context, m consensus.Member, actor string) error {
	return q.Keyring.WrapFor(ctx, m.Name, m.KEKPublic, actor)
}
