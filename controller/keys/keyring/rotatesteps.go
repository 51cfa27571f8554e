package keyring

import (
	"cmp"
	"context"
	"slices"
)

// ActiveDataKeys returns the active data encryption keys in the order in which to rotate them. The system's key goes
// last, so that its remaining wrap reveals an unfinished removal of a controller.
func (k *Keyring) ActiveDataKeys(ctx context.Context) ([]DataKey, error) {
	all, err := k.DataKeys(ctx)
	all = slices.DeleteFunc(all, func(d DataKey) bool { return d.State != "active" })
	slices.SortFunc(all, func(a, b DataKey) int { return cmp.Compare(b.Scope, a.Scope) })
	return all, err
}

// RotateDataKey replaces one active data encryption key. Call Reseal after the last one.
func (k *Keyring) RotateDataKey(ctx context.Context, old DataKey, actor, reason string) error {
	return retryIfRotated(func() error {
		_, err := k.rotateOne(ctx, old, "", actor, reason)
		return err
	})
}

// Reseal encrypts every signing key with the active data encryption key of its scope. It returns how many it changed.
func (k *Keyring) Reseal(ctx context.Context, actor, reason string) (int, error) {
	r, err := k.resealAll(ctx, Rotation{}, actor, reason)
	return r.Resealed, err
}
