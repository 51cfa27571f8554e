package rest

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humachi"
	"github.com/jonboulle/clockwork"
	"golang.org/x/time/rate"

	"github.com/cassandra-security-manager/csm/controller/platform/ratelimit"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// permissionOf is the metadata key of an operation's permission.
const permissionOf = "csm-permission"

// admit runs before each operation. It authenticates the caller and enforces the rate limit, the permission and the
// requested consistency.
func (s *API) admit(ctx huma.Context, next func(huma.Context)) {
	r, w := humachi.Unwrap(ctx)
	if err := s.admitted(ctx, r, w); err != nil {
		writeProblem(w, r, err)
		return
	}
	next(ctx)
}

func (s *API) admitted(ctx huma.Context, r *http.Request, w http.ResponseWriter) error {
	q := RequestOf(r.Context())
	permission, declared := ctx.Operation().Metadata[permissionOf].(string)
	if !declared {
		return fault.New(fault.Internal, "internal", "operation %s was not registered with Handle", ctx.Operation().OperationID)
	}
	closed := permission != Public
	key := "address " + host(r.RemoteAddr)
	if closed {
		if err := s.State.WaitApplied(r.Context(), q.saw); err != nil { // caches learn of an entry just after it is applied
			return err
		}
		_, expired := ctx.Operation().Metadata[expiredToo]
		who, err := s.authenticate(r, expired)
		if err != nil {
			if wait := s.callers.take(key + " refused"); wait > 0 {
				return tooMany(w, wait)
			}
			return s.unlessClockIsWrong(err)
		}
		q.Caller = who
		key = who.Actor
	}
	if wait := s.callers.take(key); wait > 0 {
		return tooMany(w, wait)
	}
	if !closed {
		if err := s.readBody(q, r); err != nil {
			return err
		}
		return s.confirmPublic(r)
	}
	q.api = s
	if err := s.authorizeRequest(r, ctx.Operation(), permission); err != nil {
		return err
	}
	if q.Caller.Leaf != nil && s.Guard.RenewalDue(r.Context(), q.Caller) {
		w.Header().Set(HeaderRenew, "due")
	}
	if err := s.readBody(q, r); err != nil {
		return err
	}
	if err := q.identify(r); err != nil {
		return err
	}
	if IsWatch(r) {
		q.Leave()
	}
	if err := s.confirmAccess(r, ctx.Operation(), permission); err != nil {
		return err
	}
	if err := s.freshness(r, w, ctx.Operation().OperationID); err != nil {
		return err
	}
	return cmp.Or(s.scopeExists(r), checkWatchable(r, ctx.Operation()))
}

// readBody reads the body. It gives up the admission slot meanwhile, because clients can be slow.
func (s *API) readBody(q *Request, r *http.Request) error {
	if r.ContentLength == 0 || r.Body == nil || r.Body == http.NoBody {
		return nil
	}
	q.Leave()
	body, err := io.ReadAll(r.Body)
	if int64(len(body)) >= s.Limits.Body {
		return fault.New(fault.Invalid, "too-large", "the body of a request must be smaller than %d KiB", s.Limits.Body>>10).Do("send less")
	}
	if err != nil {
		return fault.New(fault.Invalid, "too-large", "the body of the request is incomplete").Do("send it again")
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	q.body = sha256.Sum256(body)
	leave, err := s.room.enter(r.Context(), true)
	if err != nil {
		return err
	}
	q.Leave = leave
	return nil
}

// identify reads the Idempotency-Key. A retry must also have the same body, or it is a different command. Issuance uses
// only the key, because it already refuses the same ID with a different public key.
func (q *Request) identify(r *http.Request) error {
	k := r.Header.Get(HeaderIdempotency)
	if k == "" || r.Method != http.MethodPost {
		return nil
	}
	if len(k) > 128 {
		return fault.New(fault.Invalid, "bad-idempotency-key", "the Idempotency-Key is longer than 128 bytes").Do("use a random UUID")
	}
	q.Idempotency = idempotencyOf(q.Caller.Actor, r.URL.Path, k)

	// The hash goes into the log, and a body may hold a password. The key is stored nowhere, so it prevents guessing.
	q.body = sha256.Sum256(append(q.body[:], k...))
	return nil
}

// idempotencyOf ties a key to its caller and path, so that one caller cannot use up another's keys.
func idempotencyOf(actor, path, key string) string {
	sum := sha256.Sum256([]byte(strings.Join([]string{actor, http.MethodPost, path, key}, "\x00")))
	return hex.EncodeToString(sum[:16])
}

// freshness checks the consistency parameter, "stale" (the default) or "linearizable", and sets the CSM-Age header.
func (s *API) freshness(r *http.Request, w http.ResponseWriter, operationID string) error {
	switch c := r.URL.Query().Get("consistency"); c {
	case "", "stale", "linearizable":
	default:
		return fault.New(fault.Invalid, "bad-consistency", "there is no consistency %.40q", c).Do("use stale or linearizable")
	}
	return s.reportAge(r, w, operationID)
}

// scopeOf returns the resource or collection in a path, without /v1/ and the verb.
func scopeOf(path string) string {
	name := strings.TrimPrefix(path, "/v1/")
	if i := strings.LastIndexByte(name, ':'); i > strings.LastIndexByte(name, '/') {
		name = name[:i]
	}
	return name
}

func host(addr string) string {
	h, _, err := net.SplitHostPort(addr)
	if err != nil {
		return addr
	}
	return h
}

func tooMany(w http.ResponseWriter, wait time.Duration) error {
	secs := int(wait.Seconds()) + 1
	w.Header().Set("Retry-After", strconv.Itoa(secs))
	return fault.New(fault.Exhausted, "rate-limit", "too many requests").Do("ask again in %d s", secs)
}

// callers holds a token bucket for each caller, and counts its open watches.
type callers struct {
	limits  Limits
	clock   clockwork.Clock
	buckets ratelimit.Buckets

	mu      sync.Mutex
	watches map[string]int
}

func newCallers(l Limits, c clockwork.Clock) *callers {
	return &callers{limits: l, clock: c, watches: map[string]int{}}
}

// take removes one token from the caller's bucket. If the bucket is empty, it returns how long to wait.
func (c *callers) take(key string) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.clock.Now()
	res := c.buckets.Of(key, rate.Limit(c.limits.PerSecond), c.limits.Burst).ReserveN(now, 1)
	wait := res.DelayFrom(now)
	if wait > 0 {
		res.CancelAt(now)
	}
	return wait
}

// openWatch counts a watch of a caller; done ends it.
func (c *callers) openWatch(key string) (done func(), err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if open := c.watches[key]; open >= c.limits.Watches {
		return nil, errTooManyWatches(open)
	}

	c.watches[key]++
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.watches[key]--; c.watches[key] == 0 {
			delete(c.watches, key)
		}
	}, nil
}

// statusWriter remembers the status for the log.
type statusWriter struct {
	http.ResponseWriter
	status int
}

func (w *statusWriter) WriteHeader(code int) {
	w.status = code
	w.ResponseWriter.WriteHeader(code)
}

// Unwrap lets http.ResponseController find the writer below.
func (w *statusWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func levelOf(status int, path string) slog.Level {
	switch {
	case status >= 500 && status != http.StatusServiceUnavailable:
		return slog.LevelError
	case strings.HasSuffix(path, "z"):
		return slog.LevelDebug
	}
	return slog.LevelInfo
}

func logAttrs(q *Request, r *http.Request, status int, took time.Duration) []slog.Attr {
	return []slog.Attr{slog.String("method", r.Method), slog.String("path", r.URL.Path), slog.Int("status", status),
		slog.Float64("ms", float64(took.Microseconds())/1000), slog.String("actor", q.Caller.Actor),
		slog.String("remote", host(r.RemoteAddr)), slog.String("requestId", q.id), slog.String("correlationId", q.correlation)}
}
