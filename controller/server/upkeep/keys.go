package upkeep

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/tlstickets"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// unsealLoop opens the keyring as soon as a data key is wrapped to this controller, and again whenever wraps change.
func (u *Upkeep) unsealLoop(ctx context.Context) error {
	w := u.Domain.Store.Watch("system/")
	defer w.Close()
	// Reopen an open keyring only when the keys change. Each time decrypts every key, and every agent that joins
	// changes "system/".
	keys := u.Domain.Store.Watch(keyring.DEKs, keyring.KEKs, resource.Controller(""))
	defer keys.Close()
	reported := false
	for {
		retry := time.Minute
		err := u.Domain.Keyring.Unseal(ctx)
		switch {
		case err == nil && !reported:
			if err = u.Node.ReportUnsealed(ctx); err == nil {
				reported = true
				u.Logger.Info("keyring open")
			} else {
				retry = 2 * time.Second
			}
		case fault.HasReason(err, "not-wrapped"), fault.HasReason(err, "kek-sealed"):
			u.Logger.Debug("the keyring cannot be opened yet", "why", err)
		case err != nil:
			u.Logger.Warn("failed to open the keyring", "error", err)
			retry = 5 * time.Second
		}
		if reported {
			retry = time.Hour
		}
		wake := w
		if reported && err == nil {
			wake = keys
		}
		if !wait(ctx, wake.C(), retry) {
			return nil
		}
	}
}

// sealedPause is the retry interval for loading session ticket keys while the keyring is sealed. It is short because
// thousands of agents may be waiting.
const sealedPause = 100 * time.Millisecond

// ticketLoop loads the session ticket keys from the state, and rotates them if this controller is the leader.
func (u *Upkeep) ticketLoop(ctx context.Context) error {
	w := u.Domain.Store.Watch(tlstickets.Name)
	defer w.Close()
	for ok := true; ok; {
		retry := time.Minute
		if !u.Domain.Keyring.Unsealed() {
			retry = sealedPause
		} else if err := u.Domain.Tickets.Load(ctx); err != nil && ctx.Err() == nil {
			u.Logger.Warn("failed to load session ticket keys", "error", err)
		} else if u.Node.IsLeader() {
			if err := u.Domain.Tickets.Turn(ctx); err != nil && ctx.Err() == nil {
				u.Logger.Warn("failed to rotate the session ticket key", "error", err)
				retry = 5 * time.Second
			}
		}
		if !u.Domain.Tickets.Shared() { // this controller may soon be elected and must then create the first key
			retry = min(retry, 2*time.Second)
		}
		ok = wait(ctx, w.C(), retry)
	}
	return nil
}
