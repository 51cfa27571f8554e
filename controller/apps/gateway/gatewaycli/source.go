package gatewaycli

import (
	"cmp"
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/gateway/proxy"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// restSource reads one gateway from the controllers' REST API.
type restSource struct {
	session *cli.Session
	name    string
	// answered is true once the process has routes.
	answered bool
}

// Routes reads linearizably, so that a controller that is cut off cannot undo newer routes. Only a process without any routes
// takes old ones.
func (r *restSource) Routes(ctx context.Context) (t proxy.RoutingTable, err error) {
	request := op.GetGatewayRoutes(r.name)
	if err = fetchInto(ctx, r.session, request.With(op.Linearizable()), &t); fault.Is(err, fault.Unavailable) && !r.answered {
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

// savedAfter is how long a process with saved routes waits for a controller at its start.
const savedAfter = 2 * time.Second

// firstRoutes returns a controller's routes, or else the saved ones. With neither, it waits. Any other failure, such as a
// wrong name or key, ends the command.
func (r *restSource) firstRoutes(ctx context.Context, p *proxy.Proxy) (proxy.RoutingTable, error) {
	saved, found := p.Restore()
	limit := cmp.Or(r.session.Timeout, term.DefaultTimeout)
	if r.answered = found; found {
		limit = savedAfter
	}
	for {
		attempt, cancel := context.WithTimeout(ctx, limit)
		t, err := (&restSource{session: r.session, name: r.name, answered: found}).Routes(attempt)
		unanswered := fault.Is(err, fault.Unavailable) || err != nil && attempt.Err() != nil
		cancel()
		switch {
		case fault.Is(err, fault.NotFound) && !r.session.DryRun:
			return t, cmp.Or(p.Forget(), err)
		case !unanswered:
			return t, err
		case found:
			p.Logger.Warn("no controller answers; serving the saved routes", "file", p.StateFile, "error", err)
			return saved, nil
		}
		p.Logger.Warn("waiting for a controller", "error", err)
		if err := cli.Pause(ctx, 2*time.Second); err != nil {
			return t, err
		}
	}
}
