package rollout

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
)

// Every reason that blocks a ring needs a remedy, so that a ring blocked by mistake can be recovered.
func TestEachReasonOfTheRingHasARemedy(t *testing.T) {
	t.Parallel()
	for why, code := range map[cause.Code]string{
		cause.Busy: "busy", cause.RangeUnread: "quorum-failed", cause.NotListed: "member-unseen", cause.FewProbes: "health-unprobed",
		cause.FewWitnesses: "health-unknown", cause.OperationsUnknown: "health-unknown", cause.NotEnrolled: "health-unknown",
		cause.NoRingReport: "ring-no-views", cause.RingUnlisted: "ring-no-views", cause.ViewsDiffer: "ring-views-differ",
		cause.OneRingReport: "ring-few-views", cause.MemberUnconfirmed: "ring-few-views", cause.SameHostID: "ring-two-of-one",
	} {
		r := Worded("", []Reason{{Code: code, Cause: cause.Cause{Code: why}}})[0]
		if !r.OfRing() {
			t.Errorf("%s is not of the ring", code)
		}
		if r.Remedy == "" {
			t.Errorf("%s has no remedy", why)
		}
	}
}
