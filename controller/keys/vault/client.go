// Package vault is a controller's client for HashiCorp Vault and OpenBao. It logs in and renews its login, reads
// secrets, seals the controller's key-encryption key, and signs with keys that never leave Vault.
// It refuses to send a credential to a server that ignores the configured namespace. It serves a secret from memory
// only while Vault does not answer. Each call has a timeout, and while Vault is down calls fail at once with the last
// error.
package vault

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/hashicorp/vault/api"
	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/shared/backoff"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Client is a client for one Vault. It is safe for concurrent use.
type Client struct {
	cfg     Config
	http    *http.Client
	clock   clockwork.Clock
	log     *slog.Logger
	breaker breaker
	cache   cache
	keys    keyIndex
	writes  recentWrites
	health  health
	metrics requestMetrics
	// logins maps a cluster's full name to the role that issues its Cassandra logins.
	logins map[string]loginRole

	// gate serialises logins and renewals. Only its holder changes session.
	gate    chan struct{}
	session atomic.Pointer[session]
	// changed wakes Run after each login or renewal.
	changed chan struct{}
	// unwrapped caches the last secret ID that was unwrapped from login.secret.
	unwrapped unwrappedSecretID
	lockout   lockoutGuard
	// noLookup is set while the policy does not let a token look itself up.
	noLookup atomic.Bool
}

// New returns a client for cfg, which must have passed Check. It does not connect until the first call.
func New(cfg Config, clock clockwork.Clock, log *slog.Logger) (*Client, error) {
	h, err := newHTTPClient(cfg)
	if err != nil {
		return nil, err
	}
	return &Client{cfg: cfg, http: h, clock: clock, log: log.With("vault", cfg.Address), logins: loginRoles(cfg.CassandraLogins),
		gate: make(chan struct{}, 1), changed: make(chan struct{}, 1), health: health{keys: map[string]keyProblem{}},
		metrics: newRequestMetrics()}, nil
}

// RecordRefusalsIn names the file in which the client records a refused secret ID, so that a restart does not send it again.
// Call it before the first request.
func (c *Client) RecordRefusalsIn(path string) { c.lockout.path = path }

// call is one request.
type call struct {
	what string // "read kv/data/app", for messages
	// once is set if the request is not idempotent.
	once bool
	// atLeast raises the configured timeout for a call that is known to be slow.
	atLeast time.Duration
	do      func(ctx context.Context, v conn) (*api.Secret, error)
}

func readCall(path string) call {
	return call{what: "read " + path, do: func(ctx context.Context, v conn) (*api.Secret, error) {
		return v.read(ctx, path)
	}}
}

func listCall(path string) call {
	return call{what: "list " + path, do: func(ctx context.Context, v conn) (*api.Secret, error) {
		return v.list(ctx, path)
	}}
}

func writeCall(path string, body map[string]any) call {
	return call{what: "write " + path, do: func(ctx context.Context, v conn) (*api.Secret, error) {
		return v.write(ctx, path, body)
	}}
}

// retries is the number of times a failed call is repeated within its timeout.
const retries = 2

var retryBackoff = backoff.Policy{First: 100 * time.Millisecond, Max: 400 * time.Millisecond, Jitter: [2]float64{0.5, 1.5}}

// run sends a call with the controller's token. A nil secret means that Vault has nothing at the path.
func (c *Client) run(caller context.Context, r call) (*api.Secret, error) {
	return c.runWithRetries(caller, r, func(ctx context.Context) (*api.Secret, error) { return c.runLoggedIn(ctx, r) })
}

// runWithRetries runs attempt with the call's timeout, the breaker and retries.
func (c *Client) runWithRetries(caller context.Context, r call, attempt func(context.Context) (*api.Secret, error)) (*api.Secret, error) {
	ctx, cancel := context.WithTimeout(caller, max(c.cfg.Timeout, r.atLeast))
	defer cancel()
	for try := 0; ; try++ {
		if err := c.breaker.allow(c.clock.Now()); err != nil {
			return nil, err
		}
		s, err := attempt(ctx)
		f := fault.From(err)
		o := outcomeOf(caller, f)
		c.breaker.recordOutcome(c.clock.Now(), o, f, rand.Float64())
		c.noteServer(o, f)
		if f == nil {
			return s, nil
		}
		if !worthRetrying(f, try) || r.once && !hadNoEffect(err, f) {
			if r.once && f.Code == fault.Unavailable && !hadNoEffect(err, f) {
				f = fault.New(fault.Unknown, f.Reason, "Vault may have acted on a call that failed: %s", f.Message).
					Do("look in Vault before you repeat this")
			}
			return nil, f
		}
		select {
		case <-ctx.Done():
			return nil, f
		case <-time.After(retryBackoff.Jittered(try, rand.Float64())):
		}
	}
}

// worthRetrying reports whether to repeat a call at once. A lagging standby will catch up, so it is retried until the timeout.
func worthRetrying(f *fault.Error, try int) bool {
	return f.Reason == Behind || isDown(f) && f.Reason != RateLimited && f.Reason != RoleLocked && try < retries
}

func outcomeOf(caller context.Context, f *fault.Error) outcome {
	switch {
	case f == nil || serverResponds(f):
		return answered
	case callerCancelled(caller):
		return undecided
	}
	return failed
}

// runLoggedIn logs in if necessary and sends the call. If the token turns out to be invalid, it logs in again and retries once.
func (c *Client) runLoggedIn(ctx context.Context, r call) (*api.Secret, error) {
	for fresh := false; ; fresh = true {
		s, err := c.ensureSession(ctx)
		if err != nil {
			return nil, err
		}
		out, err := r.do(ctx, s.conn)
		if err == nil {
			return out, nil
		}
		f := toFault(err, r.what)
		if fresh || !c.isTokenInvalid(ctx, s, f) {
			return nil, f
		}
		c.dropSession(s)
	}
}

// isTokenInvalid reports whether a call failed because its token is invalid. OpenBao gives the same answer for a
// missing permission, so it looks the token up to tell the two apart.
func (c *Client) isTokenInvalid(ctx context.Context, s *session, f *fault.Error) bool {
	if f.Reason != Denied || c.noLookup.Load() {
		return f.Reason == TokenExpired
	}
	_, err := s.conn.read(ctx, lookupSelf)
	if err == nil {
		return false
	}
	refused := toFault(err, "look up its own token")
	return refused.Reason == TokenExpired || refused.Reason == Denied
}
