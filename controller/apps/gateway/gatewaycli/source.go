package gatewaycli

import (
	"context"
	"log/slog"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/gateway/proxy"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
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
	request := op.GetGatewayRoutes(r.name)
	if err = fetchInto(ctx, r.session, request.Linearizable(), &t); fault.Is(err, fault.Unavailable) && !r.answered {
		err = fetchInto(ctx, r.session, request, &t)
	}
	r.answered = r.answered || err == nil
	return t, err
}

func (r *restSource) Certify(ctx context.Context, csr []byte) (c proxy.MetadataCertificate, err error) {
	err = fetchInto(ctx, r.session, op.CertifyGateway(r.name, api.GatewayKey{CSR: csr}), &c)
	return c, err
}

// fetchInto decodes a response into the proxy's own type, from which the API's is generated.
func fetchInto[R any](ctx context.Context, s *cli.Session, r op.Request[R], into any) error {
	_, raw, err := cli.Do(ctx, s, r)
	if err != nil {
		return err
	}
	return cli.Decode(raw, into)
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
