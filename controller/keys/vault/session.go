package vault

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/hashicorp/vault/api"
)

// session is one login. It is immutable; a renewal creates a new one.
type session struct {
	conn conn
	// ends is when the token expires, or zero if it never does.
	ends time.Time
	// due is when to renew or log in again. It has jitter, so that controllers do not act together.
	due time.Time
	// renew is true if the token is to be renewed, and false if it is to be replaced.
	renew bool
	// full is the token's lifetime at login.
	full time.Duration
}

// newSession plans the renewal of a token with the given lifetime, or none if ttl is 0. If a renewal grants less than
// half of the full lifetime, the token is near its maximum, so the next step is a login. jitter is from 0 to 1.
func newSession(v conn, now time.Time, ttl, full time.Duration, renewable bool, jitter float64) *session {
	s := &session{conn: v, full: full, renew: renewable && ttl > full/2}
	if ttl <= 0 {
		return s
	}
	part := 0.5
	if !s.renew {
		part = 0.75
	}
	s.ends = now.Add(ttl)
	s.due = now.Add(time.Duration(float64(ttl) * (part + 0.15*jitter)))
	return s
}

func (s *session) isValid(now time.Time) bool {
	return s != nil && (s.ends.IsZero() || now.Before(s.ends))
}

func (s *session) isDue(now time.Time) bool { return !s.due.IsZero() && !now.Before(s.due) }

func (c *Client) acquireGate(ctx context.Context) (release func(), err error) {
	select {
	case c.gate <- struct{}{}:
		return func() { <-c.gate }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// ensureSession returns the current session, and logs in if there is no valid one.
func (c *Client) ensureSession(ctx context.Context) (*session, error) {
	if s := c.session.Load(); s.isValid(c.clock.Now()) {
		return s, nil
	}
	release, err := c.acquireGate(ctx)
	if err != nil {
		return nil, toFault(err, "log in")
	}
	defer release()
	if s := c.session.Load(); s.isValid(c.clock.Now()) {
		return s, nil
	}
	return c.logIn(ctx)
}

// dropSession drops a session whose token is invalid, unless another call has already replaced it.
func (c *Client) dropSession(s *session) { c.session.CompareAndSwap(s, nil) }

// setSession makes s the current session and wakes Run. The caller must hold the gate.
func (c *Client) setSession(s *session) *session {
	c.session.Store(s)
	c.noteLogin(nil)
	select {
	case c.changed <- struct{}{}:
	default:
	}
	return s
}

// checkPause is the average time between checks in Run, and minPause the shortest.
const (
	checkPause = 15 * time.Second
	minPause   = time.Second
)

// Run keeps the controller logged in and its Status current until ctx is done. Without Run, calls log in on demand.
func (c *Client) Run(ctx context.Context) {
	for ctx.Err() == nil {
		pause := checkPause/2 + rand.N(checkPause)
		if s, err := c.refreshSession(ctx); err == nil {
			_ = c.Ready(ctx) // Status has the result
			if !s.due.IsZero() {
				pause = min(pause, max(s.due.Sub(c.clock.Now()), minPause))
			}
		}
		c.sleep(ctx, pause)
	}
}

// sleep waits until pause has passed, the session changes, or ctx is done.
func (c *Client) sleep(ctx context.Context, pause time.Duration) {
	t := c.clock.NewTimer(pause)
	defer t.Stop()
	select {
	case <-ctx.Done():
	case <-c.changed:
	case <-t.Chan():
	}
}

// refreshSession logs in if there is no valid session, and renews or replaces one that is due.
func (c *Client) refreshSession(ctx context.Context) (*session, error) {
	s := c.session.Load()
	if now := c.clock.Now(); s.isValid(now) && !s.isDue(now) {
		return s, nil // no request was sent, so the breaker must not count a success
	}
	_, err := c.runWithRetries(ctx, call{}, func(ctx context.Context) (*api.Secret, error) {
		release, err := c.acquireGate(ctx)
		if err != nil {
			return nil, toFault(err, "log in")
		}
		defer release()
		now := c.clock.Now()
		switch s = c.session.Load(); {
		case !s.isValid(now), s.isDue(now) && !s.renew:
			s, err = c.logIn(ctx)
		case s.isDue(now):
			s, err = c.renewSession(ctx, s)
		}
		return nil, err
	})
	return s, err
}

// renewSession renews the token, or logs in again if Vault refuses. The cert method refuses with status 500 after the
// certificate has changed.
func (c *Client) renewSession(ctx context.Context, s *session) (*session, error) {
	r, err := s.conn.write(ctx, "auth/token/renew-self", nil)
	if err != nil {
		if f := toFault(err, "renew its own token"); isDown(f) && f.Reason != Failing {
			return s, f
		}
		return c.logIn(ctx)
	}
	if r == nil || r.Auth == nil {
		return c.logIn(ctx)
	}
	c.log.Debug("renewed the Vault login", "seconds", r.Auth.LeaseDuration)
	return c.setSession(newSession(s.conn, c.clock.Now(), time.Duration(r.Auth.LeaseDuration)*time.Second, s.full,
		r.Auth.Renewable, rand.Float64())), nil
}
