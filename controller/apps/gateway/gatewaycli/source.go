package gatewaycli

import (
	"context"
	"log/slog"
	"net/http"
	"net/url"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/gateway/proxy"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// restSource reads one gateway from the controllers' REST API.
type restSource struct {
	session *cli.Session
	name    string
	// answered is true once Routes has succeeded.
	answered bool
}

// Routes reads linearizably, so that a controller that is cut off cannot undo newer routes. Only a process without any routes
// takes old ones.
func (r *restSource) Routes(ctx context.Context) (t proxy.RoutingTable, err error) {
	read := func(consistency string) error {
		return r.call(ctx, cli.Call{Method: http.MethodGet, Path: "/v1/" + r.name + "/routes", Query: url.Values{"consistency": {consistency}}}, &t)
	}
	if err = read("linearizable"); fault.Is(err, fault.Unavailable) && !r.answered {
		err = read("stale")
	}
	r.answered = r.answered || err == nil
	return t, err
}

func (r *restSource) Certify(ctx context.Context, csr []byte) (c proxy.MetadataCertificate, err error) {
	err = r.call(ctx, cli.Call{Method: http.MethodPost, Path: "/v1/" + r.name + ":certify", Body: map[string]any{"csr": csr}}, &c)
	return c, err
}

func (r *restSource) call(ctx context.Context, q cli.Call, into any) error {
	answer, err := r.session.Client.Do(ctx, q)
	if err != nil {
		return err
	}
	return cli.Decode(answer.Body, into)
}

// awaitRoutes waits until a controller answers. Any other failure, such as a wrong name or key, ends the command.
func awaitRoutes(ctx context.Context, s *cli.Session, name string, log *slog.Logger) (proxy.RoutingTable, error) {
	for {
		attempt, cancel := s.Global.Context(ctx)
		t, err := (&restSource{session: s, name: name}).Routes(attempt)
		cancel()
		if !fault.Is(err, fault.Unavailable) {
			return t, err
		}
		log.Warn("waiting for a controller", "error", err)
		if err := cli.Pause(ctx, 2*time.Second); err != nil {
			return t, err
		}
	}
}
