package conversion

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// IsNeeded reports whether the state in dir is below the floor. It changes nothing, and its controller may run.
func IsNeeded(ctx context.Context, dir string, modules []state.Module) (isNeeded bool, err error) {
	err = state.UseFile(ctx, dir, modules, func(f *state.OfflineFile) (err error) {
		isNeeded, err = f.IsBelowFloor(ctx)
		return err
	})
	return isNeeded, err
}

// Raise converts the state in dir, unless it is at the floor. dir must be a private copy: two controllers that each
// raised their own state would differ.
func Raise(ctx context.Context, dir string, modules []state.Module) error {
	err := state.UseFile(ctx, dir, modules, func(f *state.OfflineFile) error {
		if isNeeded, err := f.IsBelowFloor(ctx); err != nil || !isNeeded {
			return err
		}

		// The steps fill indexes in random order, and SQLite's default cache is 2 MiB. The pragma takes KiB.
		if _, err := f.Plain.ExecContext(ctx, "PRAGMA cache_size = -131072"); err != nil {
			return err
		}
		return f.RunToFloor(ctx, func() error { return convertAuditRows(ctx, f) })
	})
	if err != nil {
		return fmt.Errorf("convert the state: %w", err)
	}
	return nil
}

// Rehearse converts a copy of the state in dir, lets look read it, and deletes it. Its controller may run.
func Rehearse(ctx context.Context, dir string, modules []state.Module, look func(*state.Store) error) (err error) {
	if err := CheckRoom(dir); err != nil {
		return err
	}

	scratch, err := state.Scratch(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(scratch)) }()

	if err := state.UseFile(ctx, dir, modules, func(f *state.OfflineFile) error { return f.CopyTo(ctx, scratch) }); err != nil {
		return err
	}
	if err := Raise(ctx, scratch, modules); err != nil {
		return err
	}

	info, err := state.Inspect(scratch)
	if err != nil {
		return err
	}
	converted, err := state.Open(ctx,
		state.Options{Dir: scratch, ClusterID: info.ClusterID, NodeID: cmp.Or(info.NodeID, "copy"), Modules: modules, Checked: true})
	if err != nil {
		return err
	}
	return errors.Join(look(converted), converted.Close())
}
