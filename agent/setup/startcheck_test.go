package setup

import (
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/host/systemd"
)

func TestTheCheckBeforeAStartRunsAsTheAgentAndEndsInTime(t *testing.T) {
	for want, unit := range map[string]systemd.Unit{
		`=-/usr/bin/timeout --signal=KILL 25 "/100%%/csm-agent" ensure`: {"User": "db", "TimeoutStartUSec": "1min 30s"},
		`=-/usr/bin/timeout --signal=KILL 5 `:                           {"User": "db", "TimeoutStartUSec": "10s"},
		`=-/sbin/runuser -u "db" -- /usr/bin/timeout --signal=KILL 25 `: {"TimeoutStartUSec": "infinity"},
	} {
		if got := startCheckText(unit, "/100%/csm-agent", "db"); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s in it", got, want)
		}
	}
}
