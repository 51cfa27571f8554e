package vault

import (
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/shared/backoff"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// A breaker opens after tripAfter consecutive failures. It then lets one call through after each pause, and the pause doubles.
const (
	tripAfter  = 3
	firstPause = 500 * time.Millisecond
	maxPause   = 30 * time.Second
)

// breaker is a circuit breaker: it makes calls fail at once while the server does not answer. The zero value is closed.
type breaker struct {
	mu       sync.Mutex
	failures int
	until    time.Time
	last     *fault.Error
	trying   bool
}

// allow returns nil if a call may be sent. The caller must then call recordOutcome. Otherwise allow returns the last failure.
func (b *breaker) allow(now time.Time) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.failures < tripAfter {
		return nil
	}
	if b.trying || now.Before(b.until) {
		f := *b.last
		return f.After(max(b.until.Sub(now), firstPause))
	}
	b.trying = true
	return nil
}

// outcome is what a call shows about the server's availability.
type outcome int

const (
	answered outcome = iota
	failed
	// undecided means that the caller cancelled the call.
	undecided
)

// recordOutcome records how a call ended. jitter, from 0 to 1, shortens the pause by up to half, so that controllers do
// not retry together.
func (b *breaker) recordOutcome(now time.Time, o outcome, last *fault.Error, jitter float64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.trying = false
	switch o {
	case answered:
		b.failures, b.last = 0, nil
	case failed:
		b.failures++
		b.last = last
		if n := b.failures - tripAfter; n >= 0 {
			b.until = now.Add(backoff.Policy{First: firstPause, Max: maxPause, Jitter: [2]float64{0.5, 1}}.Jittered(n, 1-jitter))
		}
	}
}
