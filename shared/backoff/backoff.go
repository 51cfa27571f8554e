// Package backoff computes the pause before a retry. It neither waits nor draws random numbers, so callers keep their
// injected clock and randomness, and handlers of the replicated state may use it.
package backoff

import "time"

// Policy is a pause that doubles with each failure, from First up to Max.
type Policy struct {
	First, Max time.Duration
	// Jitter is the range of the factor that Jittered applies, after the limit of Max.
	Jitter [2]float64
}

// Pause returns the pause without jitter. retries is the number of earlier pauses, so 0 gives First.
func (p Policy) Pause(retries int) time.Duration {
	if retries = max(retries, 0); p.First > p.Max>>retries { // shifting First could overflow
		return p.Max
	}
	return p.First << retries
}

// Jittered returns the pause with jitter, which keeps many clients from retrying together. draw is in [0, 1].
func (p Policy) Jittered(retries int, draw float64) time.Duration {
	low, high := p.Jitter[0], p.Jitter[1]
	return time.Duration(float64(p.Pause(retries)) * (low + (high-low)*draw))
}
