package vault

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// State says whether a controller can use Vault.
type State string

// The states.
const (
	// StateConnecting lasts until the first answer or failure.
	StateConnecting  State = "connecting"
	StateReady       State = "ready"
	StateUnreachable State = "unreachable"
	StateSealed      State = "sealed"
	// StateRefused means that the controller has no token and cannot log in.
	StateRefused State = "refused"
	// StateFailing means that the token works, but a key or the next login does not.
	StateFailing State = "failing"
)

// Status summarises the outcome of recent calls.
type Status struct {
	Address, LoginMethod string
	State                State
	Since                time.Time
	// Problem is nil in the states connecting and ready.
	Problem *fault.Error
	// TokenExpires is zero without a token, and for a token that does not expire.
	TokenExpires time.Time
}

// keyProblemFor is how long the failure of a key counts if the key is not used again.
const keyProblemFor = time.Hour

// health collects the outcomes of calls.
type health struct {
	mu sync.Mutex
	// server and login are the last failures of each kind; nil after a success.
	server, login *fault.Error
	keys          map[string]keyProblem
	state         State
	since         time.Time
}

type keyProblem struct {
	err *fault.Error
	at  time.Time
}

// deriveState returns the state that follows from the most general problem.
func (h *health) deriveState(loggedIn bool, now time.Time) (State, *fault.Error) {
	maps.DeleteFunc(h.keys, func(_ string, p keyProblem) bool { return now.Sub(p.at) > keyProblemFor })
	switch {
	case h.server != nil && h.server.Reason == Sealed:
		return StateSealed, h.server
	case h.server != nil:
		return StateUnreachable, h.server
	case h.login != nil && !loggedIn:
		return StateRefused, h.login
	case h.login != nil:
		return StateFailing, h.login
	case len(h.keys) > 0:
		return StateFailing, h.keys[slices.Min(slices.Collect(maps.Keys(h.keys)))].err
	case !loggedIn && h.state != StateReady:
		return StateConnecting, nil
	}
	return StateReady, nil
}

// Status reports the last known state. It sends no request; Run keeps the state current.
func (c *Client) Status() Status { return c.updateHealth(func(*health) {}) }

// updateHealth applies a change, and logs the state if it has changed.
func (c *Client) updateHealth(change func(*health)) Status {
	h, now, s := &c.health, c.clock.Now(), c.session.Load()
	h.mu.Lock()
	defer h.mu.Unlock()
	change(h)
	state, problem := h.deriveState(s.isValid(now), now)
	if state != h.state {
		h.state, h.since = state, now
		if problem != nil {
			c.log.Warn("failed to use Vault", "state", state, "error", problem, "remedy", problem.Remedy)
		} else if state == StateReady {
			c.log.Info("logged in to Vault")
		}
	}
	out := Status{Address: c.cfg.Address, LoginMethod: c.cfg.Login.Method, State: state, Since: h.since, Problem: problem}
	if s.isValid(now) {
		out.TokenExpires = s.ends
	}
	return out
}

// noteServer records whether the server answered a call.
func (c *Client) noteServer(o outcome, f *fault.Error) {
	switch o {
	case answered:
		c.updateHealth(func(h *health) { h.server = nil })
	case failed:
		c.updateHealth(func(h *health) { h.server = f })
	}
}

// noteLogin records the result of a login, unless the server did not answer.
func (c *Client) noteLogin(err error) {
	if f := fault.From(err); f == nil || serverResponds(f) {
		c.updateHealth(func(h *health) { h.login = f })
	}
}

// noteKey records the result of using a key, unless the server or the login is at fault.
func (c *Client) noteKey(key string, err error) {
	f := fault.From(err)
	c.updateHealth(func(h *health) {
		switch {
		case f == nil:
			delete(h.keys, key)
		case serverResponds(f) && f.Reason != RateLimited && f.Reason != Behind && c.session.Load().isValid(c.clock.Now()):
			h.keys[key] = keyProblem{f, c.clock.Now()}
		}
	})
}

// Ready returns nil when Vault answers and accepts the controller's token.
func (c *Client) Ready(ctx context.Context) error {
	_, err := c.run(ctx, readCall(lookupSelf))
	if err == nil || fault.HasReason(err, Denied) { // a policy need not permit the lookup
		c.noLookup.Store(err != nil)
		return nil
	}
	return err
}

// Test is like Ready, for use after a repair. It resets the breaker, and it reports a failing login even while the
// current token is still valid. With retryLogin it sends a refused secret ID once more.
func (c *Client) Test(ctx context.Context, retryLogin bool) error {
	c.breaker.recordOutcome(c.clock.Now(), answered, nil, 0)
	if retryLogin {
		release, err := c.acquireGate(ctx)
		if err != nil {
			return err
		}
		err = c.lockout.reset()
		release()
		if err != nil {
			return err
		}
	}
	if _, err := c.refreshSession(ctx); err != nil {
		return err
	}
	return c.Ready(ctx)
}
