package vault

import (
	"testing"
	"time"
)

func TestWhenToRenewAndWhenToLogInAnew(t *testing.T) {
	now := time.Unix(1e9, 0)
	for name, c := range map[string]struct {
		ttl, full   time.Duration
		renewable   bool
		renew       bool
		first, last time.Duration // bounds of due; zero: never
	}{
		"renewable":               {time.Hour, time.Hour, true, true, 30 * time.Minute, 39 * time.Minute},
		"not renewable":           {time.Hour, time.Hour, false, false, 45 * time.Minute, 54 * time.Minute},
		"near its maximum":        {20 * time.Minute, time.Hour, true, false, 15 * time.Minute, 18 * time.Minute},
		"a token without an end":  {0, 0, false, false, 0, 0},
		"renewed for a bit less":  {50 * time.Minute, time.Hour, true, true, 25 * time.Minute, 33 * time.Minute},
		"seconds, as in a drill ": {4 * time.Second, 4 * time.Second, true, true, 2 * time.Second, 2600 * time.Millisecond},
	} {
		for _, jitter := range []float64{0, 0.999} {
			s := newSession(conn{}, now, c.ttl, c.full, c.renewable, jitter)
			if c.first == 0 {
				if !s.due.IsZero() || !s.isValid(now.Add(1e6*time.Hour)) || s.isDue(now.Add(1e6*time.Hour)) {
					t.Errorf("%s: %+v", name, s)
				}
				continue
			}
			if at := s.due.Sub(now); s.renew != c.renew || at < c.first || at > c.last {
				t.Errorf("%s: renew %v at %s", name, s.renew, at)
			}
			if !s.isValid(now.Add(c.ttl-1)) || s.isValid(now.Add(c.ttl)) {
				t.Errorf("%s: does not end with its lifetime", name)
			}
		}
	}
}
