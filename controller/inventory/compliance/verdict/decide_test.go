package verdict

import (
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
)

const day = 24 * time.Hour

func TestAControlNeedsRecentRulesAndAValidAttestation(t *testing.T) {
	t.Parallel()
	now := statetest.Start
	for _, c := range []struct {
		rules, manual    string
		attestedFor, age time.Duration
		want             string
	}{
		{"met not-applicable", "", 0, day, "met"},
		{"not-applicable", "", 0, 0, "unknown its rules apply to nothing"},
		{"met", "", 0, day + 1, "unknown the latest assessment is more than a day old"},
		{"not-met", "", 0, day + 1, "not-met"},
		{"met", "training", day, 0, "met"},
		{"met", "training", 0, 0, "unknown the attestation expired"},
		{"met", "training and exams", day, 0, "unknown the manual part is not attested"},
		{"not-met", "training", day, 0, "not-met"},
		{"unknown", "training", day, 0, "unknown"},
	} {
		control := ControlResult{Rules: strings.Fields(c.rules), Manual: c.manual}
		a := Assessment{Time: now.Add(-c.age), Profiles: []ProfileResult{{Controls: []ControlResult{control}}}}
		for _, id := range control.Rules {
			a.Rules = append(a.Rules, RuleResult{ID: id, Result: Result(id)})
		}
		a.AsOf(now, Attestations{{Statement: ControlResult{Manual: "training"}.Statement()}: {ExpireTime: now.Add(c.attestedFor)}})
		if got := a.Profiles[0].Controls[0]; !strings.HasPrefix(string(got.Result)+" "+got.Reason, c.want) {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}
