package events

import (
	"crypto/rand"
	"time"
)

// Limits on unsuccessful events of one controller in one floodWindow.
const (
	floodWindow = time.Minute
	// perCaller events of one type, actor and address are recorded singly, and perWindow events of all callers together.
	perCaller, perWindow = 10, 300
	// maxCallers get a summary of their own. All others share one for each type.
	maxCallers = 200
)

func newID() string { return rand.Text() }

// floods counts unsuccessful events in fixed windows, so that no caller can fill the log by failing.
type floods struct {
	start   time.Time
	singly  int
	byKey   map[floodKey]*flood
	ordered []*flood
}

type floodKey struct {
	eventType, actor, source, tenant string
	result                           Result
}

type flood struct {
	singly int
	// summary is the first event that was held back, with the count of all. last is the time of the newest.
	summary Event
	last    time.Time
}

// admit reports whether e is recorded singly. Otherwise it counts e in a summary.
func (f *floods) admit(e Event) bool {
	if f.byKey == nil {
		f.start, f.byKey = e.Time, map[floodKey]*flood{}
	}
	key := floodKey{e.Type, e.Actor, e.Source, e.Tenant, e.Result}
	crowd := f.byKey[key] == nil && len(f.byKey) >= maxCallers
	if crowd {
		key = floodKey{eventType: e.Type, result: e.Result}
		e = Event{Type: e.Type, Severity: e.Severity, Security: e.Security, Result: e.Result, Time: e.Time, Actor: "various"}
	}
	c := f.byKey[key]
	if c == nil {
		c = &flood{}
		f.byKey[key], f.ordered = c, append(f.ordered, c)
	}
	if !crowd && c.singly < perCaller && f.singly < perWindow {
		c.singly++
		f.singly++
		return true
	}
	if c.summary.Count == 0 {
		c.summary = e
	}
	c.summary.Count++
	c.last = e.Time
	return false
}

// expire ends the window if it is over, and returns its summaries.
func (f *floods) expire(now time.Time) (summaries []Event) {
	if f.byKey == nil || now.Sub(f.start) < floodWindow {
		return nil
	}
	for _, c := range f.ordered {
		if e := c.summary; e.Count > 0 {
			e.Severity = max(e.Severity, Medium)
			summaries = append(summaries, e.With("first", e.Time.UTC().Format(time.RFC3339)).
				With("last", c.last.UTC().Format(time.RFC3339)))
		}
	}
	*f = floods{}
	return summaries
}
