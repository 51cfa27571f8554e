package rest

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-chi/chi/v5"
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/controller/platform/slow"
	"github.com/cassandra-security-manager/csm/controller/platform/staleness"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Headers of this API.
const (
	HeaderRequestID     = "X-Request-Id"
	HeaderCorrelationID = "X-Correlation-Id"
	HeaderReason        = "CSM-Reason"
	HeaderAge           = staleness.Header
	HeaderController    = "CSM-Controller"
	HeaderIdempotency   = "Idempotency-Key"
	HeaderIfMatch       = "If-Match"
	// HeaderRenew tells a caller to exchange its client certificate for a newer one (POST /v1/whoami:renew).
	HeaderRenew = "CSM-Renew"
)

// Request holds the state of one HTTP request.
type Request struct {
	id, correlation, path string
	// source is the caller's IP address. failure is the last error that became a response, and failureRecorded is set once
	// an audit event describes it.
	source          string
	failure         atomic.Pointer[fault.Error]
	failureRecorded atomic.Bool
	// Reason goes into the audit entry. Idempotency is the key that identifies retries of the same request.
	Reason, Idempotency string
	body                [sha256.Size]byte
	start               time.Time
	// Caller is never nil. permission is what the operation needs, if any. partial is set if the caller holds it on only
	// a part of the URL, and unchecked until the handler has then asked for that part.
	Caller     *Principal
	api        *API
	permission string
	partial    bool
	unchecked  atomic.Bool
	// proposals counts the commands proposed so far. Each derives its own envelope ID from the idempotency key.
	proposals atomic.Int64
	// precondition is set while the handler of a request with If-Match runs.
	precondition atomic.Pointer[precondition]
	// applied returns this controller's applied index. late is set if a proposal of this request returned before this
	// controller had applied it.
	applied func() uint64
	late    atomic.Bool
	// saw is the applied index at the start of the request.
	saw uint64
	// unconfirmed is set until a quorum has confirmed the caller's access.
	unconfirmed atomic.Pointer[unconfirmed]
	// Approval is the name of the approval that the request runs under, if any.
	Approval string
	// Level goes into the request's commands; see package restriction.
	Level *clusterv1.RestrictionLevel
	// Approved lists the actions that this approval covers.
	Approved []string
	// Repeated is set when a command was answered from the recorded outcome.
	Repeated atomic.Bool
	// Leave releases the request's admission slot. It may be called more than once. It is nil for requests that bypass
	// the admission queue.
	Leave func()
}

type requestKey struct{}

func withRequest(ctx context.Context, q *Request) context.Context {
	return events.WithRequest(context.WithValue(ctx, requestKey{}, q), q)
}

// RequestOf returns the request that ctx belongs to, or nil if there is none.
func RequestOf(ctx context.Context) *Request {
	r, _ := ctx.Value(requestKey{}).(*Request)
	return r
}

// Actor returns the authenticated actor of the request, or "" if there is none.
func Actor(ctx context.Context) string {
	if r := RequestOf(ctx); r != nil {
		return r.Caller.Actor
	}
	return ""
}

var plainID = regexp.MustCompile(`^[A-Za-z0-9._:-]{1,128}$`)

// begin assigns the request's IDs, sets the headers common to all responses, and logs the request.
func (s *API) begin(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		q := &Request{Caller: anonymous, id: rand.Text(), path: r.URL.Path, start: s.Clock.Now(), applied: s.State.Applied,
			saw: s.State.Applied()}
		q.correlation, q.source = q.id, host(r.RemoteAddr)
		if c := r.Header.Get(HeaderCorrelationID); plainID.MatchString(c) {
			q.correlation = c
		}
		q.Reason = strings.Map(func(c rune) rune {
			if c < 0x20 || c == 0x7f {
				return ' '
			}
			return c
		}, r.Header.Get(HeaderReason))
		traced, span := s.startSpan(w, r)
		if span.Recording() {
			r = r.WithContext(traced)
		}
		h := w.Header()
		h.Set(HeaderRequestID, q.id)
		h.Set(HeaderCorrelationID, q.correlation)
		h.Set(HeaderController, s.Name)
		h.Set("Cache-Control", "no-store")
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("X-Frame-Options", "DENY")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'")
		h.Set("Strict-Transport-Security", "max-age=31536000")
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		sw := &statusWriter{ResponseWriter: w, status: http.StatusOK}
		ctx := withRequest(r.Context(), q)
		if only, _ := strconv.ParseBool(r.URL.Query().Get("validateOnly")); only { // no proposal of the handler is applied
			ctx = state.OnlyTry(ctx)
		}
		next.ServeHTTP(sw, r.WithContext(ctx))
		s.auditRefusal(ctx, r.Method, r.URL.Path, r.TLS)
		endSpan(span, r, q, sw.status)
		s.Logger.LogAttrs(r.Context(), levelOf(sw.status, r.URL.Path), "request", logAttrs(q, r, sw.status, s.Clock.Since(q.start))...)
	})
}

// bound limits the size and duration of requests. Watches have no timeout.
func (s *API) bound(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if len(r.URL.RawQuery) > 8<<10 || len(r.URL.Path) > 2<<10 {
			writeProblem(w, r, fault.New(fault.Invalid, "too-large", "the address is too long: its path may have 2 KiB, and its query 8 KiB").
				Do("shorten the filter"))
			return
		}
		r.Body = http.MaxBytesReader(w, r.Body, s.Limits.Body)
		if IsWatch(r) {
			next.ServeHTTP(w, r)
			return
		}

		ctx, limit := r.Context(), s.Limits.Timeout
		if slow.Is(r.Method, r.URL.Path) {
			ctx, limit = context.WithoutCancel(ctx), max(limit, slow.Limit)
		}
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		next.ServeHTTP(w, r.WithContext(ctx))
	})
}

// enter makes a request wait for an admission slot.
func (s *API) enter(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasPrefix(r.URL.Path, "/v1/") { // health checks never queue
			next.ServeHTTP(w, r)
			return
		}
		q := RequestOf(r.Context())
		var err error
		if q.Leave, err = s.room.enter(r.Context(), false); err != nil {
			writeProblem(w, r, err)
			return
		}
		defer func() { q.Leave() }()
		next.ServeHTTP(w, r)
	})
}

// IsWatch reports whether a request streams changes until the client ends it.
func IsWatch(r *http.Request) bool {
	return r.Method == http.MethodGet && (r.URL.Query().Get("watch") == "true" || r.URL.Path == socketPath)
}

func (s *API) recoverPanic(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer func() {
			p := recover()
			if p == nil {
				return
			}
			if p == http.ErrAbortHandler {
				panic(p)
			}

			log := s.Logger.With("requestId", RequestOf(r.Context()).id)
			_ = panics.Report(log, "REST request", p) // the answer keeps its published reason
			writeProblem(w, r, fault.New(fault.Internal, "internal", "panic"))
		}()
		next.ServeHTTP(w, r)
	})
}

func (s *API) notFound(w http.ResponseWriter, r *http.Request) {
	if _, pattern := s.public.Handler(r); pattern != "" && !strings.HasPrefix(r.URL.Path, "/v1/") {
		s.public.ServeHTTP(w, r)
		return
	}
	writeProblem(w, r, noSuchPath(r.URL.Path))
}

func noSuchPath(path string) error {
	return fault.New(fault.NotFound, "no-such-path", "there is no %.200q here", path).Do("/v1/openapi.json lists all paths")
}

func (s *API) methodNotAllowed(w http.ResponseWriter, r *http.Request) {
	if c := chi.RouteContext(r.Context()); c != nil && c.Routes != nil {
		var allowed []string
		for _, method := range []string{http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodPatch,
			http.MethodDelete} {
			if c.Routes.Match(chi.NewRouteContext(), method, r.URL.Path) {
				allowed = append(allowed, method)
			}
		}
		w.Header().Set("Allow", strings.Join(allowed, ", ")) // RFC 9110, 15.5.6
	}
	writeProblem(w, r, fault.New(fault.Invalid, "method-not-allowed", "%s does not take %s", r.URL.Path, r.Method).
		Do("see /v1/openapi.json for what it takes"))
}

// Log wraps a state.Log so that each command carries the correlation ID and reason of its HTTP request. If the caller
// sent an Idempotency-Key, the envelope ID is derived from the caller, path, key and the command's position in the
// request, and the body's hash is attached. A retry then gets the recorded outcome. Domain packages behind the REST API
// use such a log. A proposal from outside a request gets only the address of its gRPC caller, if it has one.
func Log(inner state.Log) state.Log { return requestLog{inner} }

type requestLog struct{ inner state.Log }

func (l requestLog) Propose(ctx context.Context, p state.Proposal) (state.Result, error) {
	q, p := RequestOf(ctx), withOrigin(ctx, p)
	if q == nil {
		return l.inner.Propose(ctx, p)
	}
	if p.CorrelationID == "" {
		p.CorrelationID = q.correlation
	}
	if p.Reason == "" || p.ReasonIsDefault && q.Reason != "" {
		p.Reason = q.Reason
	}
	p.Level = q.Level
	n := q.proposals.Add(1)
	// Certificates are deduplicated by their own request ID, which also detects a changed public key.
	if _, certificate := p.Command.(*clusterv1.RecordCertificate); p.ID == "" && q.Idempotency != "" && !certificate {
		p.ID, p.Request = q.commandID(n), q.body[:]
	}
	res, err := q.proposeAuthorized(ctx, l.inner, p)
	if err != nil {
		if res.Index != 0 { // Apply refused the command, and recorded that
			q.FailureRecorded()
		}
		return res, err
	}
	if q.applied != nil && q.applied() < res.Index {
		q.late.Store(true)
	}
	if res.Repeated {
		q.Repeated.Store(true)
	}
	return res, nil
}

// commandID is the envelope id of the nth command of a request with an idempotency key.
func (q *Request) commandID(n int64) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s\x00%d", q.Idempotency, n))
	return hex.EncodeToString(sum[:16])
}

// RanAt returns when an earlier attempt of this request ran this kind of command among its first eight, or the zero
// time. It is for requests whose own effect would make a retry fail before its first command.
func (s *API) RanAt(ctx context.Context, command proto.Message) (time.Time, error) {
	return s.ranAt(ctx, state.Kind(command))
}

// ranAt is RanAt for the name of a kind. An empty one matches every command.
func (s *API) ranAt(ctx context.Context, kind string) (at time.Time, err error) {
	q := RequestOf(ctx)
	for n := int64(1); n <= 8 && q.Idempotency != "" && at.IsZero() && err == nil; n++ {
		at, err = s.State.KeptAt(ctx, q.commandID(n), kind, q.body[:])
	}
	return at, err
}

// Effect returns err, or nil if err only reports a successful dry run.
func Effect(err error) error {
	if errors.Is(err, state.ErrTried) {
		return nil
	}
	return err
}
