package node

import (
	"time"

	"github.com/jonboulle/clockwork"
)

// maxLeap is the largest step of this host's clock that the agent tolerates on an open stream. After a larger one it
// asks the controllers to check the clock. Time daemons make smaller steps.
const maxLeap = time.Minute

// reading is the wall clock and the monotonic clock at one moment. Only the wall clock can be set.
type reading struct{ wall, mono time.Time }

func read(c clockwork.Clock) reading { return reading{c.Now().Round(0), time.Now()} }

// skew is the controllers' clock minus this host's at one reading. The controllers send their time when a stream opens.
// The monotonic clock reveals later steps of this host's clock. Without a stream the skew is unknown, because the
// monotonic clock stops while a machine is suspended.
type skew struct {
	known bool
	by    time.Duration
	from  reading
	// undo cancels the steps of this host's clock between the opening of the stream and from.
	undo time.Duration
}

// measure returns the skew for a time that the controllers sent.
func (s skew) measure(own reading, theirs time.Time) skew {
	return skew{true, theirs.Sub(own.wall), own, s.undone(own)}
}

// set returns how far the clock was stepped since s.from. Forward is positive.
func (s skew) set(now reading) time.Duration {
	if !s.known {
		return 0
	}
	return now.wall.Sub(s.from.wall) - now.mono.Sub(s.from.mono)
}

// at returns the skew at a later reading, or zero if it is unknown.
func (s skew) at(now reading) time.Duration { return s.by - s.set(now) }

// undone returns the offset that cancels all clock steps since the stream opened.
func (s skew) undone(now reading) time.Duration { return s.undo - s.set(now) }

// now returns the time used to check certificates, deadlines and freezes. It is this host's time without large steps
// made while the stream was open. It never follows a controller's clock, which could be wrong and make stores look
// expired.
func (sh *shared) now() time.Time {
	sh.mu.Lock()
	defer sh.mu.Unlock()
	return sh.nowLocked()
}

// nowLocked is now for callers that hold mu.
func (sh *shared) nowLocked() time.Time {
	r := read(sh.o.Clock)
	if by := sh.skew.undone(r); by.Abs() > maxLeap {
		return r.wall.Add(by)
	}
	return r.wall
}

// watchClock reconnects after this host's clock was stepped. The controller then refuses a wrong clock with an
// explanation, or sends its time if the clock is right.
func (n *Node) watchClock() {
	now := read(n.o.Clock)
	if last := (skew{known: !n.clockRead.mono.IsZero(), from: n.clockRead}); last.set(now).Abs() > maxLeap {
		n.retrySoon()
	}
	n.clockRead = now

	n.mu.Lock()
	set := n.skew.set(now)
	if set.Abs() > maxLeap {
		n.skew = skew{true, n.skew.at(now), now, n.skew.undone(now)}
	}
	n.mu.Unlock()
	if set.Abs() > maxLeap {
		n.log.Warn("this host's clock was changed", "by", set.Round(time.Second).String())
		n.client.Reconnect()
	}
}

// retrySoon ends the pauses after failures, because the clock that was just set may have caused them.
func (n *Node) retrySoon() {
	n.identity.renewAt, n.identity.renewTries = time.Time{}, 0
	for _, a := range n.mover.attempts {
		a.Again = time.Time{}
	}
}
