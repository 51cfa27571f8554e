package vault

import (
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/internal/backoff"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// A breaker opens after trips failures in a row. Then it lets one call through after each pause, which doubles.
const (
	trips      = 3
	firstPause = 500 * time.Millisecond
	maxPause   = 30 * time.Second
)

// breaker keeps calls from waiting for a server that does not answer. The zero value is closed.
type breaker struct {
	mu       sync.Mutex
	failures int
	until    time.Time
	last     *fault.Error
	trying   bool
}

// allow returns nil when a call may go out, which then must end with done. Otherwise it gives the last failure at once.
func (b *breaker) allow(now time.Time) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.failures < trips {
		return nil
	}
	if b.trying || now.Before(b.until) {
		f := *b.last
		return f.After(max(b.until.Sub(now), firstPause))
	}
	b.trying = true
	return nil
}

// outcome is what a call says of the server.
type outcome int

const (
	answered outcome = iota
	failed
	// undecided is a call that its caller gave up.
	undecided
)

// done records how a call ended. jitter from 0 to 1 shortens the pause by up to a half, so that controllers do not come back together.
func (b *breaker) done(now time.Time, o outcome, last *fault.Error, jitter float64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.trying = false
	switch o {
	case answered:
		b.failures, b.last = 0, nil
	case failed:
		b.failures++
		b.last = last
		if n := b.failures - trips; n >= 0 {
			b.until = now.Add(backoff.Policy{First: firstPause, Max: maxPause, Jitter: [2]float64{0.5, 1}}.Jittered(n, 1-jitter))
		}
	}
}
