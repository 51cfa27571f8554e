package gatewaycli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/jonboulle/clockwork"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/cassandra-security-manager/csm/controller/apps/gateway/proxy"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

type runOptions struct {
	bind, metrics         string
	metadataPort, cqlPort uint16
	maxConnections        uint32
	stateDir              string
	log                   term.Log
}

func run(a *cli.App) *cobra.Command {
	var o runOptions
	c := &cobra.Command{Use: "run NAME", Short: "Serve a gateway until stopped",
		Long: "Serves the metadata of Secure Connect Bundles, and routes CQL connections to the nodes without decrypting them.\n" +
			"It needs the permission gateway:serve. Run it on several hosts behind the gateway's name.\n" +
			"It saves its routes and its certificate, so that it can restart while no controller answers.",
		Example: "  csm gateway run prod-eu/main --api-key-file gateway.key --metrics 127.0.0.1:9645"}
	f := c.Flags()
	f.StringVar(&o.bind, "bind", "", "local address to listen on (default: all)")
	f.Uint16Var(&o.metadataPort, "metadata-port", 0, "local port of the metadata service (default: the gateway's)")
	f.Uint16Var(&o.cqlPort, "cql-port", 0, "local port of CQL connections (default: the gateway's)")
	f.Uint32Var(&o.maxConnections, "max-connections", proxy.DefaultMaxConnections, "most open CQL connections")
	f.StringVar(&o.metrics, "metrics", "", "listen address of /metrics and /readyz, in plain HTTP (default: none)")
	f.StringVar(&o.stateDir, "state-dir", "", "folder of the saved state (default: $STATE_DIRECTORY, or ~/.local/state/csm)")
	f.StringVar(&o.log.Level, "log-level", "info", "debug, info, warn or error; debug shows each refused client")
	f.StringVar(&o.log.Format, "log-format", "text", "text or json")
	return withGateway(a, c, func(s *cli.Session, name string) error {
		log, err := o.log.Logger(s.Err)
		if err != nil {
			return err
		}
		ctx := s.Cmd.Context()
		source := &restSource{session: s, name: name}
		p := proxy.New(proxy.Options{Name: name, Source: source, MaxConnections: int(o.maxConnections),
			Clock: clockwork.NewRealClock(), Logger: log, StateFile: o.stateFile(s, name)})
		if p.StateFile == "" {
			log.Warn("without --state-dir, a restart will need a controller")
		}
		table, err := source.firstRoutes(ctx, p)
		if err == nil && !s.DryRun {
			err = o.serve(ctx, table, p)
		}
		if ctx.Err() != nil {
			return nil
		}
		return err
	})
}

// stateFile returns where the gateway of this context is saved, or "" if the process has no folder.
func (o runOptions) stateFile(s *cli.Session, name string) string {
	fromSystemd, _, _ := strings.Cut(s.Env("STATE_DIRECTORY"), ":")
	dir := cmp.Or(o.stateDir, fromSystemd)
	switch {
	case o.stateDir == "" && s.Cmd.Flags().Changed("state-dir"):
		return ""
	case dir != "":
	case s.Env("XDG_STATE_HOME") != "":
		dir = filepath.Join(s.Env("XDG_STATE_HOME"), "csm")
	case s.Env("HOME") != "":
		dir = filepath.Join(s.Env("HOME"), ".local", "state", "csm")
	case s.Env("LOCALAPPDATA") != "":
		dir = filepath.Join(s.Env("LOCALAPPDATA"), "csm")
	default:
		return ""
	}
	return filepath.Join(dir, "gateways", url.QueryEscape(s.Target.Name), strings.ReplaceAll(name, "/", ".")+".json")
}

// logReadiness logs each change until ctx ends. The steps of a normal start are no warnings.
func logReadiness(ctx context.Context, p *proxy.Proxy) {
	quietUntil, logged := p.Clock.Now().Add(savedAfter), ""
	for cli.Pause(ctx, 100*time.Millisecond) == nil {
		err := p.Ready()
		if fmt.Sprint(err) == logged || err != nil && p.Clock.Now().Before(quietUntil) {
			continue
		}
		if logged = fmt.Sprint(err); err != nil {
			p.Logger.Warn("drivers cannot connect", "cause", err)
		} else {
			p.Logger.Info("gateway is ready")
		}
	}
}

// port is a listen address with what serves it.
type port struct {
	address string
	serve   func(net.Listener) error
}

func (o runOptions) serve(ctx context.Context, t proxy.RoutingTable, p *proxy.Proxy) error {
	local := func(flag uint16, advertised int) string {
		return net.JoinHostPort(o.bind, strconv.Itoa(cmp.Or(int(flag), advertised)))
	}
	ports := []port{{local(o.metadataPort, t.MetadataPort), p.ServeMetadata}, {local(o.cqlPort, t.CQLPort), p.ServeCQL}}
	monitor := monitorServer(p)
	if o.metrics != "" {
		ports = append(ports, port{o.metrics, monitor.Serve})
	}
	group, ctx := errgroup.WithContext(ctx)
	defer monitor.Close()
	defer p.Close()
	for _, port := range ports {
		l, err := net.Listen("tcp", port.address)
		if err != nil {
			return fault.Wrap(err, fault.Invalid, "listen", "failed to listen on %s", port.address).
				Do("stop what uses the port, or choose another address with --bind, --metadata-port, --cql-port or --metrics")
		}
		group.Go(func() error { return port.serve(l) })
	}
	p.Logger.Info("listening", "metadata", ports[0].address, "cql", ports[1].address)
	term.Ready(p.Logger)
	group.Go(func() error { return p.Follow(ctx) })
	group.Go(func() error { logReadiness(ctx, p); return nil })
	<-ctx.Done()
	p.Close()
	monitor.Close()
	if err := group.Wait(); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

func monitorServer(p *proxy.Proxy) *http.Server {
	registry := prometheus.NewRegistry()
	registry.MustRegister(prometheus.CollectorFunc(p.Collect), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		if err := p.Ready(); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "ready")
	})
	return &http.Server{Handler: mux, ReadTimeout: 10 * time.Second, WriteTimeout: 10 * time.Second}
}
