package login

import (
	"strconv"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/backoff"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// backOffFrom is the first failure in a row that delays the next attempt. It also raises a security event.
	backOffFrom = 5
	maxBackOff  = time.Minute
	maxLockout  = 24 * time.Hour
)

// Lock is a user's count of failed logins in a row, and the time before which no attempt is checked.
type Lock struct {
	Failures int
	Until    time.Time
}

// afterFailure returns the lock after one more failure. From the fifth failure the user waits 1, 2, 4, ... seconds, and
// from maxFailures 1, 2, 4, ... times lockout.
func (l Lock) afterFailure(now time.Time, maxFailures int, lockout time.Duration) Lock {
	next := Lock{Failures: l.Failures + 1}
	switch {
	case next.Failures >= maxFailures:
		next.Until = now.Add(backoff.Policy{First: lockout, Max: maxLockout}.Pause(min(next.Failures-maxFailures, 11)))
	case next.Failures >= backOffFrom:
		next.Until = now.Add(backoff.Policy{First: time.Second, Max: maxBackOff}.Pause(next.Failures - backOffFrom))
	}
	return next
}

// check returns a fault while the lock holds. Its text is the same for users that do not exist.
func (l Lock) check(now time.Time) error {
	wait := l.Until.Sub(now)
	if wait <= 0 {
		return nil
	}
	wait = (wait + time.Second - 1).Truncate(time.Second)
	return fault.New(fault.Refused, "user-locked", "the account is locked for %s after %d failed logins", wait, l.Failures).
		Do("wait, or ask an administrator to run `csm user unlock USER`").After(wait)
}

func applyFailure(a *state.Apply, c *clusterv1.RecordLoginFailure) (*clusterv1.Empty, error) {
	u, err := loadUser(a.Context(), a.Querier(), c.Id)
	if err != nil {
		return nil, err
	}
	// A guess that raced with the lock gets the same answer as a correct password would.
	if err := u.Lock.check(a.Now); err != nil {
		return nil, err
	}
	lock := u.Lock.afterFailure(a.Now, int(c.MaxFailures), time.Duration(c.LockoutMs)*time.Millisecond)
	failures := strconv.Itoa(lock.Failures)
	recordDenied(a, loginFailed, u, c.Address, c.Cause)
	if lock.Failures == min(backOffFrom, int(c.MaxFailures)) {
		recordDenied(a, repeatedFailures, u, c.Address, c.Cause, "failures", failures)
	}
	if lock.Failures >= int(c.MaxFailures) {
		record(a, userLocked, u, "failures", failures, "until", lock.Until.UTC().Format(time.RFC3339))
	}
	var until int64
	if !lock.Until.IsZero() {
		until = lock.Until.UnixMilli()
	}
	return &clusterv1.Empty{}, updateUser(a, u.ID, `failures = ?, locked_until = ?,`, lock.Failures, until)
}
