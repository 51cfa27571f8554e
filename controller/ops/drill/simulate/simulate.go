// Package simulate makes one controller behave briefly as if its network, disk, clock or an HSM token had failed.
//
// A controller has at most one fault at a time. A fault is a lease: it expires on the monotonic clock after at most
// Longest, and it ends with the process. It therefore ends even if the network is cut and the coordinator is lost. Only
// package drill starts faults, for runs that are in the replicated state. Without a fault, each check costs one atomic
// load and connections are unaffected.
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

// Fault describes what fails on a controller. Zero fields have no effect.
type Fault struct {
	// Deaf names the controllers whose messages are held until the fault ends, or delayed by Delay if that is set.
	Deaf  []string
	Delay time.Duration
	// Clients also holds back traffic from agents and API clients.
	Clients bool
	// DiskFull makes the data folder appear to have no free space.
	DiskFull bool
	// Clock is how far the wall clock is off.
	Clock time.Duration
	// Token is an HSM token of this controller that cannot be used.
	Token string
}

// Simulator holds a controller's simulated fault. The zero value is ready to use.
type Simulator struct {
	mu  sync.Mutex
	now atomic.Pointer[lease]
}

// lease is an active fault and the timer that ends it.
type lease struct {
	Fault
	run   string
	ended chan struct{}
	timer *time.Timer
}

// Begin starts a fault for the given duration. It refuses if a fault is already active or the duration exceeds Longest.
func (s *Simulator) Begin(run string, f Fault, lasts time.Duration) error {
	if lasts <= 0 || lasts > Longest {
		return fault.New(fault.Invalid, "bad-fault-time", "a simulated fault lasts up to %s, not %s", Longest, lasts)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if l := s.now.Load(); l != nil {
		return fault.New(fault.Conflict, "fault-runs", "the drill %s simulates a fault here", l.run).
			Do("wait until it has ended, or abort it: `csm system drill abort`")
	}
	l := &lease{Fault: f, run: run, ended: make(chan struct{})}
	l.timer = time.AfterFunc(lasts, func() { s.end(l) })
	s.now.Store(l)
	return nil
}

// End ends a run's fault immediately, if it is active.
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

// Fails returns the run whose fault is active, or "".
func (s *Simulator) Fails() string {
	if l := s.now.Load(); l != nil {
		return l.run
	}
	return ""
}

// DiskFull reports whether a full disk is being simulated.
func (s *Simulator) DiskFull() bool {
	l := s.now.Load()
	return l != nil && l.DiskFull
}

// TokenLost reports whether the loss of the named HSM token is being simulated.
func (s *Simulator) TokenLost(name string) bool {
	l := s.now.Load()
	return l != nil && l.Token != "" && l.Token == name
}

// Clock returns the real clock, shifted by the active fault's offset.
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

// holds returns the lease that holds back the sender's bytes, or nil.
func (s *Simulator) holds(sender string, client bool) *lease {
	l := s.now.Load()
	if l != nil && (client && l.Clients || !client && sender != "" && slices.Contains(l.Deaf, sender)) {
		return l
	}
	return nil
}
