package vault

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/hashicorp/vault/api"
)

// session is one login. It never changes; a renewal makes a new one.
type session struct {
	conn conn
	// ends is when the token expires; zero: never.
	ends time.Time
	// due is when to renew or log in again. It has jitter, so that controllers do not act together.
	due time.Time
	// renew says which of the two.
	renew bool
	// full is the lifetime that the login gave.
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

func (s *session) valid(now time.Time) bool {
	return s != nil && (s.ends.IsZero() || now.Before(s.ends))
}

func (s *session) overdue(now time.Time) bool { return !s.due.IsZero() && !now.Before(s.due) }

// hold takes the gate.
func (c *Client) hold(ctx context.Context) (release func(), err error) {
	select {
	case c.gate <- struct{}{}:
		return func() { <-c.gate }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// login returns the session, made now if there is none.
func (c *Client) login(ctx context.Context) (*session, error) {
	if s := c.session.Load(); s.valid(c.clock.Now()) {
		return s, nil
	}
	release, err := c.hold(ctx)
	if err != nil {
		return nil, explain(err, "log in")
	}
	defer release()
	if s := c.session.Load(); s.valid(c.clock.Now()) {
		return s, nil
	}
	return c.enter(ctx)
}

// forget drops a session whose token is dead, unless another call has replaced it.
func (c *Client) forget(s *session) { c.session.CompareAndSwap(s, nil) }

// keep makes s the session. Its caller holds the gate.
func (c *Client) keep(s *session) *session {
	c.session.Store(s)
	c.noteLogin(nil)
	select {
	case c.changed <- struct{}{}:
	default:
	}
	return s
}

// checkPause is the average time between two checks of Run; lastPause is the shortest.
const (
	checkPause = 15 * time.Second
	lastPause  = time.Second
)

// Run keeps the controller logged in and its Status current until ctx ends. Without it a call logs in when it must.
func (c *Client) Run(ctx context.Context) {
	for ctx.Err() == nil {
		pause := checkPause/2 + rand.N(checkPause)
		if s, err := c.tend(ctx); err == nil {
			_ = c.Ready(ctx) // Status has the result
			if !s.due.IsZero() {
				pause = min(pause, max(s.due.Sub(c.clock.Now()), lastPause))
			}
		}
		c.rest(ctx, pause)
	}
}

// rest waits for a pause to pass, or for a call to log in.
func (c *Client) rest(ctx context.Context, pause time.Duration) {
	t := c.clock.NewTimer(pause)
	defer t.Stop()
	select {
	case <-ctx.Done():
	case <-c.changed:
	case <-t.Chan():
	}
}

// tend logs in where there is no login, and renews or replaces one that is due.
func (c *Client) tend(ctx context.Context) (*session, error) {
	s := c.session.Load()
	if now := c.clock.Now(); s.valid(now) && !s.overdue(now) {
		return s, nil // without a request, the breaker must not count an answer
	}
	_, err := c.guarded(ctx, call{}, func(ctx context.Context) (*api.Secret, error) {
		release, err := c.hold(ctx)
		if err != nil {
			return nil, explain(err, "log in")
		}
		defer release()
		now := c.clock.Now()
		switch s = c.session.Load(); {
		case !s.valid(now), s.overdue(now) && !s.renew:
			s, err = c.enter(ctx)
		case s.overdue(now):
			s, err = c.extend(ctx, s)
		}
		return nil, err
	})
	return s, err
}

// extend renews a login, or replaces it when Vault refuses to. The cert method refuses with status 500 after the certificate changed.
func (c *Client) extend(ctx context.Context, s *session) (*session, error) {
	r, err := s.conn.write(ctx, "auth/token/renew-self", nil)
	if err != nil {
		if f := explain(err, "renew its own token"); down(f) && f.Reason != Failing {
			return s, f
		}
		return c.enter(ctx)
	}
	if r == nil || r.Auth == nil {
		return c.enter(ctx)
	}
	c.log.Debug("renewed the Vault login", "seconds", r.Auth.LeaseDuration)
	return c.keep(newSession(s.conn, c.clock.Now(), time.Duration(r.Auth.LeaseDuration)*time.Second, s.full,
		r.Auth.Renewable, rand.Float64())), nil
}
