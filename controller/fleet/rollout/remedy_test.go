package rollout

import "testing"

// Every reason that blocks a ring needs a remedy, so that a ring blocked by mistake can be recovered.
func TestEachReasonOfTheRingHasARemedy(t *testing.T) {
	t.Parallel()
	for _, code := range []string{"busy", "quorum-failed", "member-unseen", "health-unknown", "health-unprobed",
		"ring-no-views", "ring-few-views", "ring-views-differ", "ring-two-of-one"} {
		if r := (Reason{Code: code}); !r.OfRing() || remedies[code] == "" {
			t.Errorf("%s: %q", code, remedies[code])
		}
	}
}
