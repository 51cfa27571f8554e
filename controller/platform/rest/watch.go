package rest

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humachi"

	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Event is one message of a watch.
type Event struct {
	Type     string `json:"type" enum:"ADDED,MODIFIED,DELETED,BOOKMARK,ERROR" doc:"BOOKMARK says that all changes up to revision were sent"`
	Revision uint64 `json:"revision" doc:"raft index; begin again after it"`
	Object   any    `json:"object,omitempty" doc:"the resource as a read gives it now; only its name when it is gone"`
	Age      string `json:"age,omitempty" doc:"as the header CSM-Age; only in a BOOKMARK, and only if the state is old"`
}

// Named is the object of an event whose resource no longer exists.
type Named struct {
	Name string `json:"name"`
}

// Watchable makes a list operation answer ?watch=true with a stream of events for the resources in its collection.
func (s *API) Watchable(op huma.Operation) huma.Operation {
	op.Middlewares = append(op.Middlewares, func(ctx huma.Context, next func(huma.Context)) {
		r, w := humachi.Unwrap(ctx)
		if !IsWatch(r) {
			next(ctx)
			return
		}
		if err := s.watch(w, r); err != nil {
			writeProblem(w, r, err)
		}
	})
	op.Description = strings.TrimSpace(op.Description +
		"\n\nWith watch=true: server-sent events, each `{type, revision, object}`; BOOKMARK events say that all changes up to a revision were sent, 410 that `since` is too old and the list must be read again.")
	op.Responses = map[string]*huma.Response{"200": {Description: "a page, or with watch=true a stream of events",
		Content: map[string]*huma.MediaType{"application/json": {}, "text/event-stream": {Schema: &huma.Schema{Type: "string"}}}}} // huma adds the page's schema
	op.Errors = []int{http.StatusGone}
	return mark(op, watchable, true)
}

// watchable is a key of an operation's metadata.
const watchable = "csm-watchable"

// checkWatchable refuses a watch of a list that has none. The client would wait for events in a page of JSON.
func checkWatchable(r *http.Request, op *huma.Operation) error {
	if op.Metadata[watchable] != nil || r.URL.Query().Get("watch") != "true" {
		return nil
	}
	return errNotWatchable(scopeOf(r.URL.Path))
}

func errNotWatchable(collection string) error {
	return fault.New(fault.Invalid, "not-watchable", "%.200q cannot be watched", collection).
		Do("name a list by its path under /v1/, such as tenants/default/clusters, or events for all changes")
}

// member reports whether a changed resource belongs to the watched collection. "-" matches any tenant or cluster.
func member(collection, name string) bool {
	if collection == "events" || strings.HasSuffix(collection, "/events") {
		return true
	}
	c, n := strings.Split(collection, "/"), strings.Split(name, "/")
	if len(n) != len(c)+1 {
		return false
	}
	for i := range c {
		if c[i] != n[i] && c[i] != "-" {
			return false
		}
	}
	return true
}

// prefixOf is the longest name prefix that holds all of a collection.
func prefixOf(collection string) string {
	if collection == "events" || strings.HasSuffix(collection, "/events") {
		return state.Everything
	}
	if i := strings.Index(collection, "/-"); i >= 0 {
		return collection[:i+1]
	}
	return collection + "/"
}

// maxChanges is how many changes are read at once.
const maxChanges = 512

func (s *API) watch(w http.ResponseWriter, r *http.Request) error {
	ctx := r.Context()
	collection := scopeOf(r.URL.Path)
	since := s.State.Applied()
	if v := r.URL.Query().Get("since"); v != "" {
		n, err := strconv.ParseUint(v, 10, 63)
		if err != nil {
			return fault.New(fault.Invalid, "bad-since", "%.40q is not a revision", v).Do("use the revision of a list or of an event")
		}
		since = n
	}
	done, err := s.callers.openWatch(Actor(ctx))
	if err != nil {
		return err
	}
	defer done()
	wake := s.State.Watch(prefixOf(collection))
	defer wake.Close()
	if _, oldest, err := s.State.Changes(ctx, prefixOf(collection), since, 1); err != nil {
		return err
	} else if since < oldest {
		return gone(since, oldest)
	}
	st := &stream{API: s, eventSink: serverSent{w, http.NewResponseController(w)}, collection: collection, since: since}
	if sub, ok := ctx.Value(subscriptionKey{}).(*subscription); ok {
		st.eventSink = sub
	}
	st.access = s.watchAccessOf(r)
	defer st.access.changed.Close()
	st.open(since)
	tick := s.Clock.NewTicker(s.Limits.Bookmark)
	defer tick.Stop()
	for {
		if err := panics.Catch(s.Logger, "watch "+collection, func() error { return st.send(ctx) }); err != nil {
			_ = st.event(errorEvent(st.since, err)) // the client may already be gone
			return nil
		}
		select {
		case <-ctx.Done():
			return nil
		case <-wake.C():
		case <-st.access.changed.C():
		case <-tick.Chan():
			if err := st.keepAlive(); err != nil {
				return nil
			}
		}
	}
}

func gone(since, oldest uint64) error {
	return fault.New(fault.Stale, "gone", "the watch has fallen behind: changes are kept after revision %d, and it is at %d",
		oldest, since).
		Do("list again, and watch from the revision of that list")
}

func errTooManyWatches(open int) error {
	return fault.New(fault.Exhausted, "too-many-watches", "%d watches are open already", open).
		Do("close some, or watch a collection above them")
}

// stream is one open watch. since is the revision up to which it has sent all changes.
type stream struct {
	*API
	eventSink
	access     *watchAccess
	collection string
	since      uint64
}

// eventSink carries the events of a watch to its client.
type eventSink interface {
	open(since uint64)
	event(Event) error
	// namesOnly reports whether the client wants only the names of changed resources.
	namesOnly() bool
}

// send streams all changes up to now. It rechecks the caller's permission for each batch, so revoking an administrator
// ends their watch.
func (st *stream) send(ctx context.Context) error {
	limit, sent := maxChanges, false
	for {
		upTo := st.State.Applied()
		changes, oldest, err := st.State.Changes(ctx, prefixOf(st.collection), st.since, limit)
		if err != nil {
			return err
		}
		if st.since < oldest {
			return gone(st.since, oldest)
		}
		if err := st.allowed(ctx, upTo, changes); err != nil {
			return err
		}
		whole := len(changes) < limit
		if !whole {
			// The last revision may continue past the limit, so send it with the next batch.
			if changes = withoutLast(changes); len(changes) == 0 {
				limit *= 2
				continue
			}
		}
		for _, c := range changes {
			if c.Verb == state.Signalled || !member(st.collection, c.Resource) || !st.access.shows(ctx, c.Resource) {
				continue
			}
			if err := st.change(ctx, c); err != nil {
				return err
			}
			sent = true
		}
		if !whole {
			st.since = changes[len(changes)-1].Revision
			continue
		}
		st.since = max(st.since, upTo)
		if n := len(changes); n > 0 {
			st.since = max(st.since, changes[n-1].Revision)
		}
		if sent {
			return st.event(st.bookmark())
		}
		return nil
	}
}

// allowed checks the permission as of the changes just read. A commit wakes this stream and invalidates the permission
// cache in no fixed order, so allowed first waits until all watches have been woken.
func (st *stream) allowed(ctx context.Context, upTo uint64, changes []state.Change) error {
	if n := len(changes); n > 0 {
		upTo = max(upTo, changes[n-1].Revision)
	}
	if err := st.State.WaitApplied(ctx, upTo); err != nil {
		return err
	}
	return st.access.check(ctx)
}

func withoutLast(changes []state.Change) []state.Change {
	last := changes[len(changes)-1].Revision
	n := len(changes)
	for n > 0 && changes[n-1].Revision == last {
		n--
	}
	return changes[:n]
}

func (st *stream) change(ctx context.Context, c state.Change) error {
	e := Event{Type: string(c.Verb), Revision: c.Revision, Object: Named{c.Resource}}
	if c.Verb != state.Deleted && !st.namesOnly() {
		o, err := st.object(ctx, c.Resource)
		if err != nil && !fault.Is(err, fault.NotFound) {
			return err
		}
		if err == nil {
			e.Object = o
		}
	}
	return st.event(e)
}

// Kind registers the function that reads one resource of a collection, in the form that lists show. Watches need it.
func (s *API) Kind(collection string, read func(ctx context.Context, name string) (any, error)) {
	s.kinds[collection] = read
}

// KindAmong is Kind for a short collection that is read as a whole. view returns an item as lists show it, with a Name.
func KindAmong[S, T any](s *API, collection string, all func(context.Context) ([]S, error), view func(S) T) {
	s.Kind(collection, func(ctx context.Context, name string) (any, error) {
		items, err := all(ctx)
		for _, item := range items {
			if v := view(item); textAt(reflect.ValueOf(v), "Name") == name {
				return v, nil
			}
		}
		return nil, cmp.Or(err, noSuchPath(name))
	})
}

func (s *API) object(ctx context.Context, name string) (any, error) {
	if read := s.kinds[collectionOf(name)]; read != nil {
		return read(ctx, name)
	}
	return Named{name}, nil
}

// writeTimeout is how long a client may stop reading before its connection is closed.
const writeTimeout = time.Minute

// serverSent is the eventSink of a watch over server-sent events.
type serverSent struct {
	w     http.ResponseWriter
	flush *http.ResponseController
}

func (s serverSent) open(uint64) {
	h := s.w.Header()
	h.Set("Content-Type", "text/event-stream")
	h.Set("X-Accel-Buffering", "no")
	_ = s.flush.SetWriteDeadline(time.Time{})
	_ = s.flush.SetReadDeadline(time.Time{}) // HTTP/1.1: a server's ReadTimeout would end the stream
	s.w.WriteHeader(http.StatusOK)
	_ = s.flush.Flush()
}

func (serverSent) namesOnly() bool { return false }

func (s serverSent) event(e Event) error {
	b, err := json.Marshal(e)
	if err != nil {
		return err
	}
	_ = s.flush.SetWriteDeadline(time.Now().Add(writeTimeout))
	if _, err := fmt.Fprintf(s.w, "id: %d\nevent: %s\ndata: %s\n\n", e.Revision, e.Type, b); err != nil {
		return err
	}
	return s.flush.Flush()
}

// errorEvent returns the event that ends a watch.
func errorEvent(revision uint64, err error) Event {
	return Event{Type: "ERROR", Revision: revision, Object: problemOf(context.Background(), err)}
}

// collectionOf is the last but one segment of a name.
func collectionOf(name string) string {
	p := strings.Split(name, "/")
	if len(p) < 2 {
		return ""
	}
	return p[len(p)-2]
}
