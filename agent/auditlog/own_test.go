package auditlog

import (
	"net/netip"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

func TestAnOwnAttemptExcusesOnlyItsOwnEntry(t *testing.T) {
	var own OwnAttempts
	now := time.Unix(100, 0)
	own.Begin(nodeconfig.NoDefaultPassword, netip.MustParseAddr("10.0.0.1"), func() time.Time { return now })()

	for _, test := range []struct {
		name, role, client string
		later              time.Duration
		want               bool
	}{
		{"another host", "cassandra", "10.0.0.2", 0, false},
		{"another role", "admin", "10.0.0.1", 0, false},
		{"another time", "cassandra", "10.0.0.1", time.Second, false},
		{"the attempt", "cassandra", "10.0.0.1", 0, true},
		{"a second one", "cassandra", "10.0.0.1", 0, false},
	} {
		e := entry{kind: "LOGIN_ERROR", client: test.client, time: now.Add(test.later),
			operation: "LOGIN FAILURE; Provided username " + test.role + " and/or password are incorrect"}
		if got := own.excuses(e); got != test.want {
			t.Errorf("%s: got excused %v, want %v", test.name, got, test.want)
		}
	}
}

func TestOnlyARefusedOwnLoginExcusesAnEntry(t *testing.T) {
	now := time.Unix(100, 0)
	e := entry{kind: "LOGIN_ERROR", client: "10.0.0.1", time: now, operation: "LOGIN FAILURE; Provided username csm_agents and/or password are incorrect"}

	for _, isRefused := range []bool{false, true} {
		var own OwnAttempts
		own.BeginLogin("csm_agents", netip.MustParseAddr("10.0.0.1"), func() time.Time { return now })(isRefused)
		if got := own.excuses(e); got != isRefused {
			t.Errorf("refused %v: got excused %v", isRefused, got)
		}
	}
}
