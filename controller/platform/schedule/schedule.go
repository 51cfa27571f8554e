// Package schedule says when periodic work runs next: backups, drills, scans and reports. The next time follows from
// the last run, so the runs that an outage missed become one run. Each feature stores its own schedules.
package schedule

import (
	"slices"
	"strings"
	"time"
)

// Due reports whether the time of the next run has come. The zero time means never.
func Due(next, now time.Time) bool { return !next.IsZero() && !next.After(now) }

// Interval is the time from one run to the next. An interval that is not positive never runs.
type Interval time.Duration

// Next returns the run that follows the one at last, or the zero time.
func (i Interval) Next(last time.Time) time.Time {
	if i <= 0 {
		return time.Time{}
	}
	return last.Add(time.Duration(i))
}

// Periods are the days on which a Calendar can run. A month runs on its first day.
var Periods = []string{"day", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday", "month"}

// Calendar runs at a time of day in UTC, on the days of one of Periods. With another period it never runs.
type Calendar struct {
	Period       string
	Hour, Minute int
}

// Next returns the first run after last, or the zero time.
func (c Calendar) Next(last time.Time) time.Time {
	if !slices.Contains(Periods, c.Period) {
		return time.Time{}
	}
	year, month, day := last.UTC().Date()
	for t := time.Date(year, month, day, c.Hour, c.Minute, 0, 0, time.UTC); ; t = t.AddDate(0, 0, 1) {
		if t.After(last) && (c.Period == "day" || c.Period == "month" && t.Day() == 1 || strings.EqualFold(c.Period, t.Weekday().String())) {
			return t
		}
	}
}
