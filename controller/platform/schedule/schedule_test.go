package schedule

import (
	"testing"
	"time"
)

// last is a Thursday, 06:00 in UTC. In its own zone it is still Wednesday.
var last = time.Date(2026, 12, 30, 22, 0, 0, 0, time.FixedZone("", -8*3600))

func TestTheNextRunFollowsTheLast(t *testing.T) {
	const never = "0001-01-01 00:00:00"
	for s, want := range map[interface{ Next(time.Time) time.Time }]string{
		Interval(36 * time.Hour):   "2027-01-01 18:00:00",
		Interval(0):                never,
		Interval(-time.Hour):       never,
		Calendar{"day", 6, 0}:      "2027-01-01 06:00:00",
		Calendar{"day", 6, 1}:      "2026-12-31 06:01:00",
		Calendar{"thursday", 5, 0}: "2027-01-07 05:00:00",
		Calendar{"thursday", 7, 0}: "2026-12-31 07:00:00",
		Calendar{"sunday", 0, 0}:   "2027-01-03 00:00:00",
		Calendar{"month", 23, 59}:  "2027-01-01 23:59:00",
		Calendar{"year", 6, 0}:     never,
	} {
		if got := s.Next(last).UTC().Format(time.DateTime); got != want {
			t.Errorf("%v: got %s, want %s", s, got, want)
		}
	}
}

func TestARunIsDueFromItsTimeOn(t *testing.T) {
	for next, want := range map[time.Time]bool{{}: false, last.Add(1): false, last: true, last.AddDate(-1, 0, 0): true} {
		if got := Due(next, last); got != want {
			t.Errorf("%s: due is %v", next, got)
		}
	}
}
