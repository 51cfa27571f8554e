package systemapi

import (
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

func TestAnUpgradeIsReportedAndAfterAWeekItIsAWarning(t *testing.T) {
	now := time.Date(2026, time.March, 1, 12, 0, 0, 0, time.UTC)
	const day = 24 * time.Hour
	for _, c := range []struct {
		u              consensus.Upgrade
		severity, says string
	}{
		{consensus.Upgrade{Phase: consensus.UpgradeNone}, "", ""},
		{consensus.Upgrade{Phase: consensus.UpgradeRolling, Since: now.Add(-2 * time.Hour),
			Behind: []string{"csm2", "csm3"}}, "info", "under way, since 2h; the old release runs on csm2, csm3"},
		{consensus.Upgrade{Phase: consensus.UpgradeRolling, Since: now.Add(-8 * day), Silent: []string{"csm3"}}, "warning",
			"since 8d; no answer from csm3"},
		{consensus.Upgrade{Phase: consensus.UpgradeRolling, Behind: []string{"csm1"}}, "info", "under way; the old release runs on csm1"},
		{consensus.Upgrade{Phase: consensus.UpgradeWaiting, Since: now.Add(-6 * day)}, "info",
			"waits to be finalized, since 6d"},
		{consensus.Upgrade{Phase: consensus.UpgradeWaiting, Since: now.Add(-7 * day)}, "warning",
			"waits to be finalized, since 7d"},
		{consensus.Upgrade{Phase: consensus.UpgradeFinalizing, Since: now.Add(-day), Silent: []string{"csm2"}}, "info",
			"is being finalized: the schema of the state changes; no answer from csm2"},
	} {
		all := upgradeConditions(c.u, now)
		if c.severity == "" {
			if len(all) > 0 {
				t.Errorf("reported without an upgrade: %+v", all)
			}
			continue
		}
		if len(all) != 1 || all[0].Severity != c.severity || !strings.Contains(all[0].Message, c.says) ||
			!strings.HasPrefix(all[0].Remedy, "csm ") {
			t.Errorf("%+v: %+v", c.u, all)
			continue
		}
		if got := stateOf(Status{Quorum: true,
			Conditions: []health.Condition{all[0]}}); got != map[string]string{"info": "healthy",
			"warning": "degraded"}[c.severity] {
			t.Errorf("%s makes the system %s", c.severity, got)
		}
	}
}
