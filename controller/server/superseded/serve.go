package superseded

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/former"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/transport"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/localadmin"
	"github.com/cassandra-security-manager/csm/controller/server/ports"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
)

// Server is a stopped controller. It keeps running, because an exit would tell clients nothing, and its supervisor would restart it.
type Server struct {
	Stop     former.Stop
	Config   settings.Config
	Identity *datadir.Identity
	// APITLS is the usual configuration of the API port.
	APITLS *tls.Config
	Logger *slog.Logger
}

// Run answers every request with the fault of the stop, until ctx ends. It calls ready when every port is open.
func (s Server) Run(ctx context.Context, ready func()) error {
	refusal := s.Stop.Fault()
	s.Logger.Error("this controller serves nothing, because the system was recovered without it", "error", refusal)

	listen := s.Config.Listen
	open := map[string]net.Listener{}
	for key, address := range map[string]string{"listen.api": listen.API, "listen.pki": listen.PKI, "listen.agents": listen.Agents,
		"listen.cluster": listen.Cluster, "metrics": s.Config.Metrics} {
		if address == "" {
			continue
		}

		l, err := ports.Listen(key, address)
		if err != nil {
			return err
		}
		defer l.Close()
		open[key] = s.Config.TrustedProxies.Port(key).Listener(l)
	}

	// Commands such as reset-identity know by this socket that the controller runs.
	admin, err := localadmin.OpenRefusing(s.Identity.Dir, refusal, s.Logger)
	if err != nil {
		return err
	}

	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return admin.Run(ctx) })
	group.Go(func() error { return s.refuseHTTP(ctx, tls.NewListener(open["listen.api"], s.APITLS)) })
	group.Go(func() error { return s.refuseHTTP(ctx, open["listen.pki"]) })
	group.Go(func() error { return s.refuseAgents(ctx, open["listen.agents"]) })
	group.Go(func() error {
		return s.Stop.Serve(ctx, transport.Config{Listener: open["listen.cluster"], Certificate: s.Identity.Certificate, Logger: s.Logger})
	})
	if l := open["metrics"]; l != nil {
		group.Go(func() error { return s.refuseHTTP(ctx, l) })
	}

	ready()
	return group.Wait()
}

func (s Server) refuseHTTP(ctx context.Context, l net.Listener) error {
	server := ports.HTTPServer(ports.Refusing(s.Stop.Fault()), s.Logger)
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	return ports.Ended(server.Serve(l))
}

func (s Server) refuseAgents(ctx context.Context, l net.Listener) error {
	server := grpc.NewServer(grpc.Creds(credentials.NewTLS(rest.TLSConfig(s.Identity.Certificate))), grpc.MaxConcurrentStreams(32),
		grpc.UnknownServiceHandler(func(any, grpc.ServerStream) error { return s.Stop.Fault() }))

	defer context.AfterFunc(ctx, server.Stop)()
	return ports.Ended(server.Serve(l))
}
