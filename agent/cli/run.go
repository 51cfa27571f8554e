package cli

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"runtime"
	"runtime/debug"
	"sync"

	"github.com/jonboulle/clockwork"
	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/links"
	"github.com/cassandra-security-manager/csm/agent/node"
	"github.com/cassandra-security-manager/csm/agent/reload"
	"github.com/cassandra-security-manager/csm/agent/restart"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	shared "github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// softMemory is the soft limit of the Go heap, in bytes. It keeps the whole process below 30 MB.
const softMemory = 14 << 20

func limitMemory() {
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(softMemory)
	}
}

func runCommand() *cobra.Command {
	c := &cobra.Command{Use: "run", Short: "Run the agent; join first if necessary", Args: cobra.NoArgs,
		Example: "  csm-agent run\n  csm-agent run --config ./agent.yaml --mode observe",
		RunE: func(cmd *cobra.Command, _ []string) error {
			conf, err := loadToRun(cmd)
			if err != nil {
				return err
			}
			log, err := logger(conf, term.Of(cmd).Err)
			if err != nil {
				return err
			}
			limitMemory()
			path := options(cmd).Path
			start := func(ctx context.Context, conf config.Config) error {
				return run(ctx, conf, path, ceiling(cmd, conf, path), log, pushed{}, nil)
			}
			if !inPod(conf) {
				return start(cmd.Context(), conf)
			}
			sidecar{run: start, load: func() (config.Config, error) { return loadToRun(cmd) }, clock: clockwork.NewRealClock(), log: log}.
				supervise(cmd.Context(), conf)
			return nil
		}}
	c.Flags().String("mode", "", "observe, stage or manage (overrides the file)")
	c.Flags().String("state-dir", "", "state folder (overrides the file)")
	return c
}

// ceiling returns a function that tracks the mode in the file. It returns nil if a flag or the environment set the
// mode.
func ceiling(cmd *cobra.Command, conf config.Config, path string) func() agentv1.Mode {
	if _, set := os.LookupEnv(shared.EnvPrefix + "MODE"); set || cmd.Flags().Changed("mode") || path == "" {
		return nil
	}
	return config.Ceiling(path, conf.AgentMode())
}

// run runs one node for each Cassandra. If one node fails for good, the others continue. restarter may be nil.
func run(ctx context.Context, conf config.Config, path string, mode func() agentv1.Mode, log *slog.Logger, p pushed,
	restarter restart.Host) error {
	self, err := os.Executable()
	if err != nil {
		return fault.Wrap(err, fault.Internal, "no-helper", "the agent does not know its own program")
	}
	if _, err := os.Stat(self); err != nil && runtime.GOOS == "linux" {
		self = "/proc/self/exe" // root started us from a folder that the user of Cassandra cannot enter
	}
	var shared *reload.Helper
	defer func() {
		if shared != nil {
			shared.Close()
		}
	}()
	cutter := links.Spawn(self, "helper", "links", "--config", path)
	if conf.LinksSocket != "" {
		cutter = links.Dial(conf.LinksSocket)
	}
	defer cutter.Close()
	var nodes []*node.Node
	defer func() {
		for _, n := range nodes {
			n.Close()
		}
	}()
	for _, in := range conf.Cassandra {
		var r reload.Reloader
		switch socket := conf.Socket(in); {
		case socket != "":
			h := reload.Dial(socket)
			if err := h.Check(); err != nil {
				log.Warn("no reload command works: changes would be rolled back", "socket", socket, "error", err.Error())
			}
			defer h.Close()
			r = h.Reloader(in.Config)
		default:
			if shared == nil {
				if shared, err = reload.Start(self, "helper", "--config", path); err != nil {
					return err
				}
			}
			r = shared.Reloader(in.Config)
		}
		n, err := p.open(node.Options{Config: conf, Instance: in, Reloader: r, Cutter: cutter,
			Restarter: cmp.Or(restarter, restartHost(conf, in, self, path)),
			Clock:     clockwork.NewRealClock(), Logger: log, Mode: mode, Watched: path, Examine: p.dial == nil})
		if err != nil {
			return err
		}
		nodes = append(nodes, n)
	}
	term.Ready(log)
	context.AfterFunc(ctx, func() { term.Stopping(log) })
	log.Info("started", "mode", conf.Mode, "instances", len(nodes), "version", term.Version)
	var wg sync.WaitGroup
	errs := make([]error, len(nodes))
	for i, n := range nodes {
		wg.Go(func() {
			if errs[i] = n.Run(ctx); errs[i] != nil {
				log.Error("this node is not managed", "config", conf.Cassandra[i].Config, "error", errs[i].Error())
			}
		})
	}
	wg.Wait()
	log.Info("stopped")
	if len(errs) == 1 {
		return errs[0]
	}
	return errors.Join(errs...)
}

// noReload is the reloader of commands that never install anything.
type noReload struct{}

func (noReload) Reload(context.Context) (reload.Output, error) {
	return reload.Output{}, fault.New(fault.Internal, "no-reload", "this command reloads nothing")
}

func helperCommand() *cobra.Command {
	c := &cobra.Command{Use: "helper [links|restart]", Short: "Run reload commands for the agent (started by the agent)",
		Args: cobra.MaximumNArgs(1), ValidArgs: []string{"links", "restart"}, Hidden: true,
		Long: "helper reads requests from standard input and runs only the reload commands in its own agent.yaml. The agent starts it once, so that the agent itself never starts a\n" +
			"program. `helper links` starts no program: it closes connections of the ports in its own agent.yaml, and needs CAP_NET_ADMIN.\n" +
			"`helper restart` edits cassandra.yaml and runs the restart hook for a migration, if agent.yaml allows it.",
		RunE: func(cmd *cobra.Command, args []string) error {
			conf, err := load(cmd)
			if err != nil {
				return err
			}
			rw := pipe{term.Of(cmd).In, term.Of(cmd).Out}
			switch {
			case len(args) == 0:
				return reload.Serve(cmd.Context(), rw, conf.Commands())
			case args[0] == "links":
				return links.Serve(rw, linkSites(conf), links.Kernel())
			case args[0] == "restart":
				return serveRestarts(cmd, rw, conf)
			}
			return fault.New(fault.Invalid, "no-such-helper", "there is no helper %.40q", args[0]).
				Do("csm-agent helper, csm-agent helper links, or csm-agent helper restart")
		}}
	c.AddCommand(relaunchCommand())
	return c
}

// linkSites returns the Cassandras whose connections the helper may close, according to the local files.
func linkSites(conf config.Config) map[string]links.Site {
	out := map[string]links.Site{}
	for _, in := range conf.Cassandra {
		out[in.Config] = links.Site{
			Port: func() (links.Port, error) {
				inst, _, err := in.ReadOptions().Read(in.Config)
				if err != nil {
					return links.Port{}, err
				}
				return links.PortOf(inst), nil
			},
			ClientPorts: func() ([]links.Port, error) {
				inst, _, err := in.ReadOptions().Read(in.Config)
				if err != nil {
					return nil, err
				}
				return links.ClientPortsOf(inst), nil
			},
			Stopped: func() error { return stopped(conf) }}
	}
	return out
}

// stopped returns an error while the local files forbid changes.
func stopped(conf config.Config) error {
	if why, held := install.Held(conf.HoldFile); held {
		return fault.New(fault.Refused, "held", "the HOLD file stops all changes: %s", why).Do("`csm-agent release` when it may act again")
	}
	if conf.Mode != "manage" {
		return fault.New(fault.Refused, "mode", "mode in agent.yaml is %s", conf.Mode).Do("write mode: manage")
	}
	return nil
}

type pipe struct {
	io.Reader
	io.Writer
}
