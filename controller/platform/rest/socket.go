package rest

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"github.com/coder/websocket"
	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humachi"
	"github.com/go-chi/chi/v5"

	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// socketPath carries many watches over one WebSocket. A browser allows only six HTTP/1.1 streams to one host.
const socketPath = "/v1/stream"

// maxSocketMessage bounds a message from the client, in bytes.
const maxSocketMessage = 4096

// socketRequest is a message from the client.
type socketRequest struct {
	Type       string  `json:"type"`
	ID         string  `json:"id"`
	Collection string  `json:"collection"`
	Since      *uint64 `json:"since"`
	NamesOnly  bool    `json:"namesOnly"`
}

// socketEvent is a message to the client. ID is empty for an error that concerns no subscription.
type socketEvent struct {
	ID string `json:"id,omitempty"`
	Event
}

// serveSocket registers the route. Each subscription is a request to router with the headers of the upgrade, so it is
// authenticated, authorised, limited and audited exactly like a watch over server-sent events.
func (s *API) serveSocket(router http.Handler) {
	op := huma.Operation{OperationID: "openStream", Method: http.MethodGet, Path: socketPath, Tags: []string{"system"},
		Summary: "Watch several collections over one WebSocket", DefaultStatus: http.StatusSwitchingProtocols,
		Description: "Send `{\"type\": \"SUBSCRIBE\", \"id\": ID, \"collection\": PATH}`, optionally with `since` and " +
			"`namesOnly`, " +
			"and `{\"type\": \"UNSUBSCRIBE\", \"id\": ID}`. Each answer is an event of a watch with that `id`. " +
			"An ERROR with the reason `gone` means that the client has fallen behind and must list again."}
	op.Middlewares = huma.Middlewares{func(ctx huma.Context, next func(huma.Context)) {
		r, w := humachi.Unwrap(ctx)
		if !strings.EqualFold(r.Header.Get("Upgrade"), "websocket") {
			next(ctx)
		} else if err := s.openSocket(w, r, router); err != nil {
			writeProblem(w, r, err)
		}
	}}
	Handle(s, op, Authenticated, func(context.Context, *struct{}) (*struct{}, error) {
		return nil, fault.New(fault.Invalid, "not-a-websocket", "%s needs a WebSocket", socketPath).
			Do("connect with a WebSocket client over HTTP/1.1, or use ?watch=true on a list")
	})
}

func (s *API) openSocket(w http.ResponseWriter, r *http.Request, router http.Handler) error {
	// A browser sends its cookies and certificate with an upgrade from any site.
	if origin := r.Header.Get("Origin"); origin != "" && !strings.EqualFold(origin, "https://"+r.Host) {
		return fault.New(fault.Refused, "cross-origin", "a page of %.100q may not open this stream", origin).
			Do("open it from https://%s", r.Host)
	}
	done, err := s.callers.openWatch(Actor(r.Context()))
	if err != nil {
		return err
	}
	defer done()
	conn, err := websocket.Accept(w, r, nil)
	if err != nil {
		return nil // Accept has answered
	}
	defer conn.CloseNow()
	conn.SetReadLimit(maxSocketMessage)
	ctx, cancel := context.WithCancel(r.Context())
	c := &socket{api: s, router: router, upgrade: r, conn: conn, subscriptions: map[string]*subscription{}}
	c.running.Go(func() {
		defer cancel()
		c.read(ctx)
	})
	status, why := websocket.StatusGoingAway, "reconnect"
	if err := c.guard(ctx); err != nil {
		c.sendError(ctx, "", err)
		status, why = websocket.StatusPolicyViolation, "log in again"
	}
	cancel()
	_ = conn.Close(status, why)
	c.running.Wait()
	return nil
}

// socket is one open WebSocket.
type socket struct {
	api     *API
	router  http.Handler
	upgrade *http.Request
	conn    *websocket.Conn
	running panics.WaitGroup

	mu            sync.Mutex
	subscriptions map[string]*subscription
}

// guard returns an error when the caller's credential is no longer valid, and nil when ctx ends.
func (c *socket) guard(ctx context.Context) error {
	access := c.api.watchAccessOf(c.upgrade)
	defer access.changed.Close()
	tick := c.api.Clock.NewTicker(c.api.Limits.Bookmark)
	defer tick.Stop()
	for {
		if err := access.check(ctx); err != nil && ctx.Err() == nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-access.changed.C():
		case <-tick.Chan():
		}
	}
}

// read handles the client's messages until the connection closes.
func (c *socket) read(ctx context.Context) {
	for {
		_, message, err := c.conn.Read(context.WithoutCancel(ctx)) // a cancelled read would close without a status
		if err != nil {
			return
		}
		var q socketRequest
		in := json.NewDecoder(bytes.NewReader(message))
		in.DisallowUnknownFields()
		if err = in.Decode(&q); err != nil {
			err = fault.Wrap(err, fault.Invalid, "bad-message", "the message cannot be read").Do(socketUsage)
		} else {
			err = c.handle(ctx, q)
		}
		if err != nil {
			// The error has no id, because an ERROR with one says that a running subscription has ended.
			c.sendError(ctx, "", err)
		}
	}
}

const socketUsage = `send {"type":"SUBSCRIBE","id":"1","collection":"tenants/default/clusters"} or
	{"type":"UNSUBSCRIBE","id":"1"}`

func (c *socket) handle(ctx context.Context, q socketRequest) error {
	if !plainID.MatchString(q.ID) || q.Type != "SUBSCRIBE" && q.Type != "UNSUBSCRIBE" {
		return fault.New(fault.Invalid, "bad-message", "a message needs a type, and an id of letters and digits").Do(socketUsage)
	}
	c.mu.Lock()
	running, n := c.subscriptions[q.ID], len(c.subscriptions)
	c.mu.Unlock()
	switch {
	case q.Type == "UNSUBSCRIBE":
		if running != nil {
			running.cancel()
			<-running.ended
		}
		return c.send(ctx, q.ID, Event{Type: "UNSUBSCRIBED"})
	case running != nil:
		return fault.New(fault.Conflict, "subscription-exists", "the id %q is in use", q.ID).
			Do("choose another id, or unsubscribe first")
	case n >= c.api.Limits.Watches:
		c.sendError(ctx, q.ID, errTooManyWatches(n))
	default:
		c.subscribe(ctx, q)
	}
	return nil
}

func (c *socket) subscribe(ctx context.Context, q socketRequest) {
	ctx, cancel := context.WithCancel(ctx)
	sub := &subscription{socket: c, ctx: ctx, request: q, cancel: cancel, ended: make(chan struct{}), header: http.Header{}}
	c.mu.Lock()
	c.subscriptions[q.ID] = sub
	c.mu.Unlock()
	c.running.Go(func() {
		defer close(sub.ended)
		defer cancel()
		last := sub.run()
		c.mu.Lock()
		delete(c.subscriptions, q.ID) // before the client hears of the end and uses the id again
		c.mu.Unlock()
		if ctx.Err() == nil {
			_ = c.send(ctx, q.ID, last)
		}
	})
}

// send writes one message. It closes the connection of a client that stops reading.
func (c *socket) send(ctx context.Context, id string, e Event) error {
	message, err := json.Marshal(socketEvent{id, e})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), writeTimeout)
	defer cancel()
	return c.conn.Write(ctx, websocket.MessageText, message)
}

func (c *socket) sendError(ctx context.Context, id string, err error) {
	_ = c.send(ctx, id, errorEvent(0, err))
}

// subscription is one watch on a socket. It is the watch's eventSink, and the http.ResponseWriter that takes the problem
// document if the watch does not begin.
type subscription struct {
	*socket
	ctx     context.Context
	request socketRequest
	cancel  context.CancelFunc
	ended   chan struct{}

	header http.Header
	status int
	body   []byte
	last   *Event
}

type subscriptionKey struct{}

var collectionSyntax = regexp.MustCompile(`^[a-zA-Z]+(/[A-Za-z0-9_-][A-Za-z0-9._-]*)*$`)

// run watches until the subscription ends, and returns the error that ended it.
func (s *subscription) run() Event {
	notWatchable := errorEvent(0, errNotWatchable(s.request.Collection))
	path := "/v1/" + s.request.Collection
	if !collectionSyntax.MatchString(s.request.Collection) || path == socketPath {
		return notWatchable
	}
	query := url.Values{"watch": {"true"}}
	if s.request.Since != nil {
		query.Set("since", strconv.FormatUint(*s.request.Since, 10))
	}
	r := s.upgrade.Clone(context.WithValue(context.WithValue(s.ctx, chi.RouteCtxKey, nil), subscriptionKey{}, s))
	r.URL, r.Body = &url.URL{Path: path, RawQuery: query.Encode()}, http.NoBody
	s.router.ServeHTTP(s, r)
	switch {
	case s.last != nil:
		return *s.last
	case s.status >= http.StatusBadRequest && json.Valid(s.body):
		return Event{Type: "ERROR", Object: json.RawMessage(s.body)}
	}
	return notWatchable
}

func (s *subscription) open(since uint64) { _ = s.event(Event{Type: "SUBSCRIBED", Revision: since}) }

func (s *subscription) namesOnly() bool { return s.request.NamesOnly }

func (s *subscription) event(e Event) error {
	if e.Type == "ERROR" {
		s.last = &e
		return nil
	}
	if err := s.ctx.Err(); err != nil {
		return err
	}
	return s.send(s.ctx, s.request.ID, e)
}

// Header implements http.ResponseWriter.
func (s *subscription) Header() http.Header { return s.header }

// WriteHeader implements http.ResponseWriter.
func (s *subscription) WriteHeader(status int) { s.status = status }

// Write implements http.ResponseWriter. It keeps only a problem document.
func (s *subscription) Write(b []byte) (int, error) {
	if s.status >= http.StatusBadRequest {
		s.body = append(s.body, b...)
	}
	return len(b), nil
}
