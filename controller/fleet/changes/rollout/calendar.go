package rollout

import (
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// calendar defines when nodes may begin. All times are UTC, so a plan means the same everywhere.
type calendar struct {
	start     time.Time
	windows   []window
	blackouts []blackout
}

// window is a time span on some days of the week. If to is before from, it ends on the next day.
type window struct {
	days     [7]bool
	from, to time.Duration
	text     string
}

type blackout struct{ from, to time.Time }

var dayNames = []string{"sun", "mon", "tue", "wed", "thu", "fri", "sat"}

func calendarOf(s Spec) (calendar, error) {
	c := calendar{start: s.Start}
	for _, t := range s.Windows {
		w, err := parseWindow(t)
		if err != nil {
			return c, err
		}
		c.windows = append(c.windows, w)
	}
	for _, t := range s.Blackouts {
		a, b, _ := strings.Cut(t, "/")
		from, err1 := time.Parse(time.RFC3339, a)
		to, err2 := time.Parse(time.RFC3339, b)
		if err1 != nil || err2 != nil || !to.After(from) {
			return c, fault.New(fault.Invalid, "bad-blackout", "%.80q is no time in which nothing begins", t).
				Do("write 2026-12-24T00:00:00Z/2026-12-27T00:00:00Z")
		}
		c.blackouts = append(c.blackouts, blackout{from.UTC(), to.UTC()})
	}
	return c, nil
}

// parseWindow reads "Mon-Fri 01:00-05:00", "Sat,Sun 22:00-06:00" or "01:00-05:00".
func parseWindow(t string) (w window, err error) {
	bad := fault.New(fault.Invalid, "bad-window", "%.80q is no maintenance window", t).Do("write Mon-Fri 01:00-05:00 (UTC)")
	w.text = t
	days, hours, ok := strings.Cut(t, " ")
	if !ok {
		days, hours = "Sun-Sat", t
	}
	for _, part := range strings.Split(days, ",") {
		a, b, span := strings.Cut(strings.ToLower(part), "-")
		if !span {
			b = a
		}
		i, j := dayOf(a), dayOf(b)
		if i < 0 || j < 0 {
			return w, bad
		}
		for d := i; ; d = (d + 1) % 7 {
			w.days[d] = true
			if d == j {
				break
			}
		}
	}
	a, b, ok := strings.Cut(hours, "-")
	var okA, okB bool
	w.from, okA = clockOf(a)
	w.to, okB = clockOf(b)
	if !ok || !okA || !okB || w.from == w.to {
		return w, bad
	}
	return w, nil
}

func dayOf(s string) int {
	for i, n := range dayNames {
		if s == n {
			return i
		}
	}
	return -1
}

func clockOf(s string) (time.Duration, bool) {
	h, m, ok := strings.Cut(s, ":")
	hh, err1 := strconv.Atoi(h)
	mm, err2 := strconv.Atoi(m)
	return time.Duration(hh)*time.Hour + time.Duration(mm)*time.Minute, ok && len(h) == 2 && len(m) == 2 && err1 == nil &&
		err2 == nil && hh >= 0 && hh <= 24 && mm >= 0 && mm < 60 && hh*60+mm <= 24*60
}

// includes reports whether t is inside the window.
func (w window) includes(t time.Time) bool {
	t = t.UTC()
	midnight := time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, time.UTC)
	since, day := t.Sub(midnight), int(t.Weekday())
	if w.from < w.to {
		return w.days[day] && since >= w.from && since < w.to
	}
	return w.days[day] && since >= w.from || w.days[(day+6)%7] && since < w.to
}

// closedReason returns why no node may begin at t, and until when. It returns nil if nodes may begin.
func (c calendar) closedReason(t time.Time) *Reason {
	if t.Before(c.start) {
		return &Reason{Code: "scheduled", Cause: cause.Cause{Code: cause.Scheduled, Time: c.start}, Until: c.start}
	}
	for _, b := range c.blackouts {
		if !t.Before(b.from) && t.Before(b.to) {
			return &Reason{Code: "blackout", Cause: cause.Cause{Code: cause.Blackout, Time: b.to}, Until: b.to}
		}
	}
	if len(c.windows) == 0 {
		return nil
	}
	var texts []string
	for _, w := range c.windows {
		if w.includes(t) {
			return nil
		}
		texts = append(texts, w.text)
	}
	r := &Reason{Code: "window", Cause: cause.Cause{Code: cause.OutsideWindows, Detail: strings.Join(texts, "; ")}}
	if next, ok := c.nextOpening(t); ok {
		r.Until, r.Cause.Case, r.Cause.Time = next, cause.WindowOpens, next
	}
	return r
}

// nextOpening returns the next time at which a node may begin, searching in steps of one minute. It returns false if there is
// none within 5 weeks.
func (c calendar) nextOpening(t time.Time) (time.Time, bool) {
	end := t.AddDate(0, 0, 35)
	if t.Before(c.start) {
		t = c.start
		end = t.AddDate(0, 0, 35)
	}
	for ; t.Before(end); t = t.Truncate(time.Minute).Add(time.Minute) {
		if c.isOpen(t) {
			return t, true
		}
	}
	return t, false
}

func (c calendar) isOpen(t time.Time) bool {
	if t.Before(c.start) {
		return false
	}
	for _, b := range c.blackouts {
		if !t.Before(b.from) && t.Before(b.to) {
			return false
		}
	}
	for _, w := range c.windows {
		if w.includes(t) {
			return true
		}
	}
	return len(c.windows) == 0
}
