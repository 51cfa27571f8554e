package systemca

import (
	"context"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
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
	return r.switchAlone(ctx, controller)
}

// ReplaceLost is like ReplaceExpired for a root whose key is lost. No agent can verify the new root, so it excepts them all.
func (r *Rotations) ReplaceLost(ctx context.Context, controller identity.ID, keyProtection, actor string) error {
	const reason = "restored without the key of the system CA"
	n := NewRoot{KeyProtection: keyProtection, KeyLost: true}
	p, err := r.Plan(ctx, n)
	if err != nil {
		return err
	}
	if len(p.Blockers) > 0 {
		return fault.New(fault.Refused, "rotation-blocked", "the system CA of this backup cannot be replaced: %s", p.Blockers[0].Message).
			Do("restore another backup")
	}

	started, err := r.Start(ctx, n, p.Hash, reason, actor)
	if err != nil {
		return err
	}
	agents, err := state.Read(ctx, r.store, registry.Agents)
	if err != nil {
		return fmt.Errorf("read the agents: %w", err)
	}

	for part := range slices.Chunk(agents, exceptionsPerCommand) {
		var nodes []string
		for _, agent := range part {
			nodes = append(nodes, agent.Node)
		}
		if _, err := r.Control(ctx, started.Name, "resume", reason, actor, nodes...); err != nil {
			return err
		}
	}
	return r.switchAlone(ctx, controller)
}

// exceptionsPerCommand is within the bound of ControlSystemRotation.
const exceptionsPerCommand = 500

// switchAlone makes the new root sign in a system whose only controller does not run yet.
func (r *Rotations) switchAlone(ctx context.Context, controller identity.ID) error {
	desired, err := r.DesiredRoots(ctx)
	if err != nil {
		return err
	}
	if err := r.ReportSightings(ctx, controller.Path, true, []Sighting{{Identity: controller.String(), Trusts: desired.Sums}}); err != nil {
		return err
	}
	return r.Watch(ctx)
}
