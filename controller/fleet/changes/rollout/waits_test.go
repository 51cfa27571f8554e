package rollout

import (
	"testing"
	"time"
)

func TestWhichRolloutsWaitForAPerson(t *testing.T) {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	for name, tt := range map[string]struct {
		state  string
		reason Reason
		waited time.Duration
		want   string
	}{
		"paused":             {Paused, Reason{Code: Paused}, 0, "rollout-paused"},
		"halted":             {Halted, Reason{Code: Halted}, 0, "rollout-halted"},
		"an obstacle":        {Running, Reason{Code: "agent", Obstacle: "held"}, 0, "rollout-blocked"},
		"a node restarts":    {Running, Reason{Code: "member-down"}, time.Minute, ""},
		"a node stays down":  {Running, Reason{Code: "member-down"}, StalledAfter, "rollout-blocked"},
		"outside its window": {Running, Reason{Code: "window", Until: now.Add(time.Hour)}, time.Hour, ""},
		"frozen":             {Running, Reason{Code: "frozen", Obstacle: "frozen"}, time.Hour, ""},
	} {
		r := Rollout{State: tt.state, Awaits: []Reason{tt.reason}, AwaitsSince: now.Add(-tt.waited)}
		if got, _ := r.wait(now); got.Type != tt.want {
			t.Errorf("%s: got %q, want %q", name, got.Type, tt.want)
		}
	}
}
