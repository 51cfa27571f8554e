package rollout

import (
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// The waits that a rollout's owner can waive. Each can last for days, and none concerns what nodes trust.
const (
	WaiveStreams = "streams" // members stream, join, leave or move
	WaiveHealth  = "health"  // the health check fails or gets no answer, or a proved node has changed again
)

// WaiveRevoked marks the waves of an automatic rotation. They go on without a member whose agent is revoked, if it is down or set aside.
const WaiveRevoked = "revoked"

func (s Spec) isAutomatic() bool { return slices.Contains(s.Waived, WaiveRevoked) }

// automaticNote completes a refusal that such waves cause.
func (s Spec) automaticNote() string {
	if !s.isAutomatic() {
		return ""
	}
	return "; it belongs to a rotation that CSM started to shut out a former node, and ends by itself"
}

// SetBake changes the pause between the waves of a rollout that has not ended. Call it only in Apply.
func SetBake(a *state.Apply, name string, bake time.Duration) error {
	r, err := readRow(a.Context(), a.Querier(), name)
	if err != nil || !isLive(r.state) {
		return err
	}

	r.spec.Bake = bake
	return saveSpec(a, &r)
}

var waiverOfCode = map[string]string{
	"busy": WaiveStreams, "ring-joining": WaiveStreams, "ring-leaving": WaiveStreams, "ring-moving": WaiveStreams,
	"quorum-failed": WaiveHealth, "member-unseen": WaiveHealth, "health-unknown": WaiveHealth, "fell-back": WaiveHealth,
}

// Waiver returns the waiver that ends this wait, or "".
func (r Reason) Waiver() string { return waiverOfCode[r.Code] }

// waives reports whether the rollout ignores reasons with this code.
func (s Spec) waives(code string) bool { return slices.Contains(s.Waived, waiverOfCode[code]) }

// SetWaived sets the waits that the rollout's owner has waived. It does nothing to a rollout that has ended. Call it only in Apply.
func SetWaived(a *state.Apply, name string, waivers []string) error {
	r, err := readRow(a.Context(), a.Querier(), name)
	if err != nil || !isLive(r.state) || slices.Equal(r.spec.Waived, waivers) {
		return err
	}

	r.spec.Waived = waivers
	return saveSpec(a, &r)
}
