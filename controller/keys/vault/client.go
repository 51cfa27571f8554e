// Package vault is a controller's client of HashiCorp Vault and OpenBao: it logs in, keeps its login alive, reads secrets, seals the
// controller's key-encryption key and signs with keys that never leave Vault.
//
// It refuses to send a credential to a server that ignores the configured namespace, and it serves a secret from memory only while
// Vault does not answer. Each call has a time limit; while Vault is down a call fails at once with the reason.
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

	"github.com/cassandra-security-manager/csm/internal/backoff"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Client speaks to one Vault. It is safe for concurrent use.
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
	// logins are the roles that give clusters their logins, by the cluster's full name.
	logins map[string]loginRole

	// gate serialises logins and renewals. Only its holder changes session.
	gate    chan struct{}
	session atomic.Pointer[session]
	// changed has a value after each login, for Run.
	changed chan struct{}
	// unwrapped is what login.secret led to last.
	unwrapped unwrapped
	lockout   lockoutGuard
	// noLookup is set while the policy does not let a token look itself up.
	noLookup atomic.Bool
}

// New makes a client of a checked configuration. It connects at the first call.
func New(cfg Config, clock clockwork.Clock, log *slog.Logger) (*Client, error) {
	h, err := transport(cfg)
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
	// once is set when repeating the request does something a second time.
	once bool
	// atLeast raises the configured time limit for a call that is slow by nature.
	atLeast time.Duration
	do      func(ctx context.Context, v conn) (*api.Secret, error)
}

func read(path string) call {
	return call{what: "read " + path, do: func(ctx context.Context, v conn) (*api.Secret, error) {
		return v.read(ctx, path)
	}}
}

func list(path string) call {
	return call{what: "list " + path, do: func(ctx context.Context, v conn) (*api.Secret, error) {
		return v.list(ctx, path)
	}}
}

func write(path string, body map[string]any) call {
	return call{what: "write " + path, do: func(ctx context.Context, v conn) (*api.Secret, error) {
		return v.write(ctx, path, body)
	}}
}

// retries is how often a call is repeated within its time limit.
const retries = 2

var retryBackoff = backoff.Policy{First: 100 * time.Millisecond, Max: 400 * time.Millisecond, Jitter: [2]float64{0.5, 1.5}}

// run makes a call as the logged-in controller. A nil secret means that Vault has nothing there.
func (c *Client) run(caller context.Context, r call) (*api.Secret, error) {
	return c.guarded(caller, r, func(ctx context.Context) (*api.Secret, error) { return c.asSelf(ctx, r) })
}

// guarded returns an attempt its time limit, the breaker and retries.
func (c *Client) guarded(caller context.Context, r call, attempt func(context.Context) (*api.Secret, error)) (*api.Secret, error) {
	ctx, cancel := context.WithTimeout(caller, max(c.cfg.Timeout, r.atLeast))
	defer cancel()
	for try := 0; ; try++ {
		if err := c.breaker.allow(c.clock.Now()); err != nil {
			return nil, err
		}
		s, err := attempt(ctx)
		f := fault.From(err)
		o := verdict(caller, f)
		c.breaker.done(c.clock.Now(), o, f, rand.Float64())
		c.noteServer(o, f)
		if f == nil {
			return s, nil
		}
		if !worthRetrying(f, try) || r.once && !undone(err, f) {
			if r.once && f.Code == fault.Unavailable && !undone(err, f) {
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

// worthRetrying reports whether to repeat a call at once. A standby that is behind catches up, so it gets the whole time limit.
func worthRetrying(f *fault.Error, try int) bool {
	return f.Reason == Behind || down(f) && f.Reason != RateLimited && f.Reason != RoleLocked && try < retries
}

func verdict(caller context.Context, f *fault.Error) outcome {
	switch {
	case f == nil || elsewhere(f):
		return answered
	case gaveUp(caller):
		return undecided
	}
	return failed
}

// asSelf logs in if necessary. If the token turns out to be invalid, it logs in again and retries once.
func (c *Client) asSelf(ctx context.Context, r call) (*api.Secret, error) {
	for fresh := false; ; fresh = true {
		s, err := c.login(ctx)
		if err != nil {
			return nil, err
		}
		out, err := r.do(ctx, s.conn)
		if err == nil {
			return out, nil
		}
		f := explain(err, r.what)
		if fresh || !c.dead(ctx, s, f) {
			return nil, f
		}
		c.forget(s)
	}
}

// dead reports whether a call failed because its token is invalid. OpenBao gives the same answer for a missing
// permission, so dead looks the token up.
func (c *Client) dead(ctx context.Context, s *session, f *fault.Error) bool {
	if f.Reason != Denied || c.noLookup.Load() {
		return f.Reason == TokenExpired
	}
	_, err := s.conn.read(ctx, lookupSelf)
	if err == nil {
		return false
	}
	refused := explain(err, "look up its own token")
	return refused.Reason == TokenExpired || refused.Reason == Denied
}
