package former

import (
	"cmp"
	"slices"
	"sync"
	"time"
)

const (
	// goneAfter is how long a former controller is reported after its last call.
	goneAfter = time.Minute
	// confirmEvery is how often a former controller must prove again that it holds its key. In between, it gets the TLS alert
	// by which a controller of any release knows that it is shut out.
	confirmEvery = 15 * time.Second
)

// Caller is a former controller that still runs.
type Caller struct {
	Name string
	// Stopped means that it says that it serves nothing.
	Stopped bool
	At      time.Time
}

// Calls holds the last call of each former controller. The zero value is empty, and safe for concurrent use.
type Calls struct {
	mu    sync.Mutex
	byKey map[[32]byte]Caller
}

// Note records a call, and reports whether the caller was gone before. Pass only keys of former controllers, which bounds the memory.
func (c *Calls) Note(key [32]byte, call Caller) (returned bool) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.byKey == nil {
		c.byKey = map[[32]byte]Caller{}
	}
	returned = !c.byKey[key].isWithin(goneAfter, call.At)
	c.byKey[key] = call
	return returned
}

// IsDue reports whether the last call with a key is old enough to confirm it again.
func (c *Calls) IsDue(key [32]byte, now time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return !c.byKey[key].isWithin(confirmEvery, now)
}

// Recent returns the callers that are not gone, by name.
func (c *Calls) Recent(now time.Time) (recent []Caller) {
	c.mu.Lock()
	defer c.mu.Unlock()

	for _, call := range c.byKey {
		if call.isWithin(goneAfter, now) {
			recent = append(recent, call)
		}
	}
	slices.SortFunc(recent, func(a, b Caller) int { return cmp.Compare(a.Name, b.Name) })
	return recent
}

// isWithin looks both ways, so that a clock that was set back keeps no call for ever.
func (c Caller) isWithin(span time.Duration, now time.Time) bool { return now.Sub(c.At).Abs() < span }
