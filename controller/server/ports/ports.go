// Package ports opens, drains and closes the ports of a controller.
package ports

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"time"

	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Listen opens a TCP listener. Its error names the configuration key to change.
func Listen(key, addr string) (net.Listener, error) {
	l, err := net.Listen("tcp", addr)
	if err != nil {
		return nil, fault.Wrap(err, fault.Unavailable, "listen", "cannot listen on %s (%s)", addr, key).
			Do("stop what uses the port, or set %s in controller.yaml", key)
	}
	return l, nil
}

// Ended returns nil for the errors that stopping a server causes, and any other error unchanged.
func Ended(err error) error {
	if errors.Is(err, http.ErrServerClosed) || errors.Is(err, grpc.ErrServerStopped) || errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

// StopHTTP returns a function that stops h, gracefully until its context ends.
func StopHTTP(h *http.Server) func(context.Context) {
	return func(ctx context.Context) {
		if h.Shutdown(ctx) != nil {
			_ = h.Close()
		}
	}
}

// EndingWatches ends watches with a context. Every other request ends by itself.
func EndingWatches(end context.Context, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if rest.IsWatch(r) {
			ctx, cancel := context.WithCancel(r.Context())
			defer cancel()
			defer context.AfterFunc(end, cancel)()
			r = r.WithContext(ctx)
		}
		next.ServeHTTP(w, r)
	})
}

// HTTPServer returns a server with time limits. It has no write limit, because watches stream for longer; the handler
// bounds the other requests.
func HTTPServer(h http.Handler, log *slog.Logger) *http.Server {
	return &http.Server{Handler: h, ReadHeaderTimeout: 10 * time.Second, ReadTimeout: 30 * time.Second, IdleTimeout: 2 * time.Minute,
		MaxHeaderBytes: 32 << 10, ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelDebug)}
}
