package lease

import (
	"testing"
	"time"
)

func TestALoginIsExtendedInTimeAndReplacedBeforeItsMaximum(t *testing.T) {
	now := time.Unix(1_000_000, 0)
	for what, c := range map[string]struct {
		lease       string
		full, lasts time.Duration
		enough      bool
		due, until  time.Duration // until 0: no end
	}{
		"a new one of an hour":           {"l", 0, time.Hour, true, 36 * time.Minute, 59*time.Minute + 15*time.Second},
		"extended by the whole life":     {"l", time.Hour, time.Hour, true, 36 * time.Minute, 59*time.Minute + 15*time.Second},
		"extended up to Vault's maximum": {"l", time.Hour, 20 * time.Minute, false, 12 * time.Minute, 19*time.Minute + 15*time.Second},
		"one of ten seconds":             {"l", 0, 10 * time.Second, true, 6 * time.Second, 8 * time.Second},
		"one without any life":           {"l", 0, 0, true, shortest, -1},
		"a static role":                  {"", 0, time.Hour, true, time.Hour + rotated, 0},
		"a static role that is due":      {"", time.Hour, 0, true, rotated, 0},
	} {
		l := loan{username: "u", lease: c.lease, full: c.full}
		if got := l.live(now, c.lasts, 0); got != c.enough || !l.due.Equal(now.Add(c.due)) {
			t.Errorf("%s: enough %v, due in %s", what, got, l.due.Sub(now))
		}
		switch {
		case c.until == 0 && (!l.until.IsZero() || !l.usable(now.Add(1000*time.Hour))):
			t.Errorf("%s ends %s", what, l.until)
		case c.until < 0 && l.usable(now):
			t.Errorf("%s is used", what)
		case c.until > 0 && (!l.usable(now.Add(c.until-1)) || l.usable(now.Add(c.until))):
			t.Errorf("%s is used until %s", what, l.until.Sub(now))
		}
	}
	if (&loan{}).usable(now) {
		t.Error("no login is used")
	}
}

func TestPausesGrowToFiveMinutes(t *testing.T) {
	pause := requestBackoff.Jittered
	if pause(0, 0) != 2500*time.Millisecond || pause(3, 1) != 40*time.Second || pause(1000, 1) != 5*time.Minute {
		t.Error(pause(0, 0), pause(3, 1), pause(1000, 1))
	}
}
