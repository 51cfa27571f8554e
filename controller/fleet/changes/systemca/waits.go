package systemca

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

var stepDue = health.Define(health.Kind{Type: "system-rotation-step-due", Scope: health.System, Severity: health.Info,
	Check: health.CheckControllers, Alerting: health.AdvanceNotice, WaitsFor: "systemRotation:resume",
	Doc: "A rotation of the system CA is paused, or a person started it and must take its next step."})

// Waits reports a rotation that waits for a person. Conditions covers the gates of an automatic one.
func (r *Rotations) Waits(ctx context.Context) ([]health.Condition, error) {
	s, err := r.readSchedule(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the newest system rotation: %w", err)
	}

	x := s.newest
	c := stepDue.On(authority.SystemName, "the rotation of the system CA waits for a security officer").From(x.since)
	switch {
	case x.name == "" || x.phase.Ended():
		return nil, nil
	case x.paused:
		c = c.Fix("resume it with {}", "csm rotation resume --system --reason ...")
	case x.actor == systemActor:
		return nil, nil
	case x.phase == phases.Reissued:
		c = c.Fix("retire the old root; {} shows the plan", "csm rotation retire --system --dry-run")
	case r.clock.Since(x.since) >= rollout.StalledAfter:
		c = c.Fix("see what blocks it with {}", "csm rotation explain --system")
	default:
		return nil, nil
	}
	return []health.Condition{c}, nil
}
