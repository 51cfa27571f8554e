package cli

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// While a request waits, the client probes that controller's liveness. This tells a controller that hangs from a request
// that takes long.
const (
	probeEvery  = 2 * time.Second
	probeWithin = 4 * time.Second
)

var errHangs = errors.New("it does not answer a check of its liveness")

func isAbandoned(err error) bool { return errors.Is(err, errHangs) }

// askWatched is ask, but gives up on a controller that hangs. The last one to ask gets all the remaining time.
func (c *client) askWatched(ctx context.Context, server int, q call, payload []byte, isLast bool) (*answer, error) {
	hasOther := !isLast || q.stream // a watch can go on at any of the servers
	if len(c.Servers) == 1 || !hasOther {
		return c.ask(ctx, c.Servers[server], q, payload)
	}

	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		if c.awaitHang(ctx, c.Servers[server]) {
			c.prefer(server + 1)
			cancel(errHangs)
		}
	}()

	a, err := c.ask(ctx, c.Servers[server], q, payload)
	if err == nil && q.stream {
		a.stream = watchedStream{a.stream, cancel}
		return a, nil
	}

	cancel(nil)
	if err != nil && isAbandoned(context.Cause(ctx)) {
		return nil, unreachable(c.Servers[server], errHangs)
	}
	return a, err
}

// awaitHang returns true when a probe gets no answer in time, and false when ctx ends.
func (c *client) awaitHang(ctx context.Context, server *url.URL) bool {
	limit := cmp.Or(c.probeWithin, probeWithin)
	if proxy, _ := http.ProxyFromEnvironment(&http.Request{URL: server}); proxy != nil {
		limit += dialTimeout // the direct way is tried first
	}

	for Pause(ctx, cmp.Or(c.probeEvery, probeEvery)) == nil {
		within, cancel := context.WithTimeout(ctx, limit)
		err := c.probe(within, server, "/livez")
		isLate := within.Err() != nil
		cancel()

		// A controller that shuts down refuses the probe, but finishes the request.
		if isLate && fault.HasReason(err, "unreachable") {
			return ctx.Err() == nil
		}
	}
	return false
}

// probe asks one controller for a route of its health, which needs no login.
func (c *client) probe(ctx context.Context, server *url.URL, path string) error {
	_, err := c.ask(ctx, server, call{Method: http.MethodGet, Path: path, Header: http.Header{}}, nil)
	return err
}

// watchedStream ends the probes when it is closed.
type watchedStream struct {
	io.ReadCloser
	cancel context.CancelCauseFunc
}

func (s watchedStream) Close() error {
	defer s.cancel(nil)
	return s.ReadCloser.Close()
}
