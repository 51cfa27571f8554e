package systemca

import (
	"context"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// stuckAfter is how long an automatic rotation may wait for a gate before it asks for an operator.
const stuckAfter = 7 * day

var (
	systemPinChanges = health.Define(health.Kind{Type: "system-pin-changes", Scope: health.System,
		Severity: health.Info, Check: health.CheckControllers, Alerting: health.AdvanceNotice,
		Doc: "The system CA has a new root, and its old pin will stop working."})
	systemRotationWaits = health.Define(health.Kind{Type: "system-rotation-waits", Scope: health.System,
		Severity: health.Warning, Check: health.CheckControllers,
		Doc: "An automatic rotation of the system CA makes no progress."})
)

// Conditions reports what an operator must know of an automatic rotation: the new pin, and a gate that stays closed.
func (r *Rotations) Conditions(ctx context.Context) (out []health.Condition, err error) {
	s, err := r.readSchedule(ctx)
	x := s.newest
	if err != nil || x.actor != systemActor || x.phase.Ended() {
		return nil, err
	}
	waitsSince := x.since
	if at, ok := x.retireTime(); ok {
		waitsSince = at
		out = append(out, systemPinChanges.On(authority.SystemName,
			"the system CA has a new root with the pin %s; CSM withdraws the old one on %s",
			identity.Pin(s.root.Certificate), at.Format(time.DateOnly)).From(x.since).
			Do("replace the old pin in pods, SDKs and templates of agent.yaml; csm and joined agents follow by themselves"))
	}
	if r.clock.Since(waitsSince) < stuckAfter {
		return out, nil
	}
	rotation, err := r.Get(ctx, x.name)
	if err != nil || len(rotation.Reasons) == 0 {
		return out, err
	}
	first := rotation.Reasons[0]
	waits := systemRotationWaits.On(authority.SystemName, "the rotation of the system CA waits: %s",
		strings.TrimSpace(first.Node+" "+first.Message)).From(waitsSince).Do(first.Remedy)
	waits.Command = first.Command
	return append(out, waits), nil
}
