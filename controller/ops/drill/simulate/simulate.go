// Package simulate lets one controller behave for a short time as if its network, its disk, its clock or an HSM token had failed.
//
// It owns the one fault of its controller. A fault is a lease: it ends by itself, by the monotonic clock, after at most Longest, and with the
// process. So a fault ends although the network is cut and its coordinator is gone. Only package drill begins one, for a run that stands in the replicated
// state. Without a fault every question costs one atomic load, and connections pass as they are.
package simulate

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Longest is how long a fault may last.
const Longest = time.Minute

// Fault is what fails at a controller; zero fields fail nothing.
type Fault struct {
	// Deaf names the controllers whose messages do not arrive here while the fault lasts, or late by Delay if that is set.
	Deaf  []string
	Delay time.Duration
	// Clients: nothing arrives from agents, people and programs either.
	Clients bool
	// DiskFull: the data folder has no free space.
	DiskFull bool
	// Clock is how far the wall clock is off.
	Clock time.Duration
	// Token is an HSM token of this controller that cannot be used.
	Token string
}

// Simulator is what a controller asks whether something fails. The zero value is ready.
type Simulator struct {
	mu  sync.Mutex
	now atomic.Pointer[lease]
}

// lease is a fault with its end.
type lease struct {
	Fault
	run   string
	ended chan struct{}
	timer *time.Timer
}

// Begin lets a fault last for a time. It refuses a second one, and one that would last too long.
func (s *Simulator) Begin(run string, f Fault, lasts time.Duration) error {
	if lasts <= 0 || lasts > Longest {
		return fault.New(fault.Invalid, "bad-fault-time", "a simulated fault lasts up to %s, not %s", Longest, lasts)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if l := s.now.Load(); l != nil {
		return fault.New(fault.Conflict, "fault-runs", "the drill %s simulates a fault here", l.run).Do("wait until it has ended, or abort it: `csm drill abort`")
	}
	l := &lease{Fault: f, run: run, ended: make(chan struct{})}
	l.timer = time.AfterFunc(lasts, func() { s.end(l) })
	s.now.Store(l)
	return nil
}

// End ends the fault of a run at once, if it lasts.
func (s *Simulator) End(run string) {
	if l := s.now.Load(); l != nil && l.run == run {
		s.end(l)
	}
}

func (s *Simulator) end(l *lease) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.now.CompareAndSwap(l, nil) {
		l.timer.Stop()
		close(l.ended)
	}
}

// Fails names the run whose fault lasts now; empty without one.
func (s *Simulator) Fails() string {
	if l := s.now.Load(); l != nil {
		return l.run
	}
	return ""
}

// DiskFull says whether the data folder is to be taken for full.
func (s *Simulator) DiskFull() bool {
	l := s.now.Load()
	return l != nil && l.DiskFull
}

// TokenLost says whether an HSM token of this controller is to be taken for lost.
func (s *Simulator) TokenLost(name string) bool {
	l := s.now.Load()
	return l != nil && l.Token != "" && l.Token == name
}

// Clock is the real clock, wrong while a fault says so.
func (s *Simulator) Clock() clockwork.Clock { return clock{clockwork.NewRealClock(), s} }

type clock struct {
	clockwork.Clock
	s *Simulator
}

func (c clock) Now() time.Time {
	if l := c.s.now.Load(); l != nil {
		return c.Clock.Now().Add(l.Clock)
	}
	return c.Clock.Now()
}

// holds gives the lease that keeps back what a sender sends; nil when nothing does.
func (s *Simulator) holds(sender string, client bool) *lease {
	l := s.now.Load()
	if l != nil && (client && l.Clients || !client && sender != "" && slices.Contains(l.Deaf, sender)) {
		return l
	}
	return nil
}
