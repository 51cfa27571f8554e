package securing

import (
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

func TestWhichMigrationsWaitForAPerson(t *testing.T) {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, tt := range []struct {
		state, code string
		waited      time.Duration
		want        string
	}{
		{Paused, Paused, 0, health.Info},
		{Halted, Halted, time.Hour, ""},
		{Running, "restart-by-hand", 0, health.Info},
		{Running, "checking", time.Hour, ""},
		{Running, "handshake-failed", time.Minute, ""},
		{Running, "handshake-failed", time.Hour, health.Warning},
	} {
		r := Reason{Code: tt.code, Cause: cause.Cause{Code: cause.Code(tt.code)}, NeedsPerson: tt.code == "restart-by-hand"}
		m := Migration{State: tt.state, Awaits: []Reason{r}, progressTime: now.Add(-tt.waited)}
		if got, _ := m.wait(now); got.Severity != tt.want {
			t.Errorf("%s for %s: got severity %q, want %q", tt.code, tt.waited, got.Severity, tt.want)
		}
	}
}
