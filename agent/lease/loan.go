package lease

import (
	"time"

	"github.com/cassandra-security-manager/csm/shared/backoff"
)

const (
	// reserve is the lifetime that a login must have left to start a health check.
	reserve = 45 * time.Second
	// shortest is the least time between two requests for the same login.
	shortest = time.Second
	// rotated is how late Vault may be in rotating the password of a static role.
	rotated = 10 * time.Second
)

// loan is a login from a controller. The zero value means no login.
type loan struct {
	username string
	password []byte
	// lease is empty for a static role, whose password stays valid until Vault rotates it.
	lease string
	// full is the login's initial lifetime.
	full time.Duration
	// due is when to extend the lease. until is the last time to start a health check with it; zero means no limit.
	due, until time.Time
}

func (l *loan) usable(now time.Time) bool {
	return l.username != "" && (l.until.IsZero() || now.Before(l.until))
}

// live records a lifetime that starts now, and reports whether it is long enough. Less than half of the initial
// lifetime means that the lease is near Vault's maximum. jitter is in [0, 1).
func (l *loan) live(now time.Time, lasts time.Duration, jitter float64) bool {
	if l.full == 0 {
		l.full = lasts
	}
	if l.lease == "" {
		l.due, l.until = now.Add(lasts+rotated), time.Time{}
		return true
	}
	l.due = now.Add(max(time.Duration(float64(lasts)*(0.6+0.15*jitter)), shortest))
	l.until = now.Add(lasts - min(reserve, lasts/5))
	return lasts >= l.full/2
}

// requestBackoff is the pause after a failed request.
var requestBackoff = backoff.Policy{First: 5 * time.Second, Max: 5 * time.Minute, Jitter: [2]float64{0.5, 1}}
