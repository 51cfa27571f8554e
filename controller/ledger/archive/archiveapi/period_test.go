package archiveapi

import "testing"

func TestPeriodsAreDaysOrYears(t *testing.T) {
	const day = 24 * 3600 * 1000
	for text, days := range map[string]int64{"forever": 0, " Forever ": 0, "90d": 90, "90 days": 90, "1y": 366, "7Y": 2557} {
		if ms, err := parsePeriod("keepAudit", text); err != nil || *ms != days*day {
			t.Errorf("%q: %v", text, err)
		}
	}
	for _, text := range []string{"0", "0d", "90", "6m", "-1y", "1.5y", "101y", "99999999999999d", "never", "24h"} {
		if _, err := parsePeriod("keepAudit", text); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}
