package systemca

import (
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/shared/identity"
)

// IsHeld reports whether a restore holds the rotation back, because agents may have dropped a root after the backup.
// The replacement of a root that can no longer sign goes on: without it, no administrator could log in to resume.
func (r *Rotations) IsHeld(ctx context.Context) (bool, error) {
	if held, err := restored.IsHeld(ctx, r.store); err != nil || !held {
		return false, err
	}
	desired, err := r.DesiredRoots(ctx)
	expired := func(root *authority.Issuer) bool { return r.clock.Until(root.Certificate.NotAfter) < day }
	return !slices.ContainsFunc(desired.Bundle, expired), err
}

// ReplaceExpired makes a new root sign if the active one has expired. It is for a state that is being restored, whose only
// controller cannot start without an identity. The caller must give that controller the bundle together with its certificate.
func (r *Rotations) ReplaceExpired(ctx context.Context, controller identity.ID) error {
	if due, err := r.readSchedule(ctx); err != nil || !due.expired {
		return err
	}
	if err := (&Scheduler{Rotations: r, OnlyExpired: true}).Run(ctx); err != nil {
		return err
	}
	desired, err := r.DesiredRoots(ctx)
	if err != nil {
		return err
	}
	if err := r.ReportSightings(ctx, controller.Path, true, []Sighting{{Identity: controller.String(), Trusts: desired.Sums}}); err != nil {
		return err
	}
	return r.Watch(ctx)
}
