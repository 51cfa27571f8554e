package cli

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"runtime"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/agent/service"
	"github.com/cassandra-security-manager/csm/agent/setup"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func serviceCommand() *cobra.Command {
	user := "cassandra"
	if runtime.GOOS == "windows" {
		user = ""
	}
	install := serviceVerb("install", "Register the service; it is not started yet", &user, installService)
	install.Flags().StringVar(&user, "user", user, "user of the service: the user that runs Cassandra")
	var dry bool
	uninstall := serviceVerb("uninstall", "Stop the service and forget it; state and stores stay", &user,
		func(g *term.Global, o service.Options, m service.Manager) error {
			return uninstallService(g, o, m, dry)
		})
	uninstall.Flags().BoolVar(&dry, "dry-run", false, "show what would be done; change nothing")
	c := &cobra.Command{Use: "service", Short: "Install the agent as a service on hosts without the package"}
	c.AddCommand(install, uninstall,
		serviceVerb("start", "Start it, once the agent has joined", &user, func(_ *term.Global, o service.Options, m service.Manager) error {
			if err := service.Joined(o.Config); err != nil {
				return err
			}
			return m.Start()
		}),
		serviceVerb("stop", "Stop it; what it is doing ends or is rolled back first", &user,
			func(_ *term.Global, _ service.Options, m service.Manager) error { return m.Stop() }),
		serviceVerb("status", "Say whether it runs: exit code 0 if so, 10 when stopped, 4 when not installed", &user, serviceStatus),
		serviceRunCommand())
	return c
}

// serviceVerb is a command that speaks to the service manager about the service of this program and configuration.
func serviceVerb(use, short string, user *string, do func(*term.Global, service.Options, service.Manager) error) *cobra.Command {
	return &cobra.Command{Use: use, Short: short, Args: cobra.NoArgs, Example: "  csm-agent service " + use,
		RunE: func(cmd *cobra.Command, _ []string) error {
			conf, err := load(cmd)
			if err != nil {
				return err
			}
			o := service.Options{User: *user, Config: conf}
			if o.Program, err = os.Executable(); err == nil {
				o.ConfigPath, err = filepath.Abs(options(cmd).Path)
			}
			if err != nil {
				return fault.Wrap(err, fault.Internal, "no-path", "the agent does not know its own paths")
			}
			m, err := service.New(o)
			if err != nil {
				return err
			}
			return do(term.Of(cmd), o, m)
		}}
}

func installService(g *term.Global, o service.Options, m service.Manager) error {
	if err := m.Install(); err != nil {
		return err
	}
	ctx := context.Background() // each call of systemctl has its own limit
	if err := applyUnits(ctx, g, setup.PlanProxy(ctx)); err != nil {
		return err
	}

	if service.Joined(o.Config) == nil {
		g.Say("installed; next: csm-agent service start")
		return nil
	}
	g.Say("installed; next: csm-agent join, then csm-agent service start")
	return nil
}

func uninstallService(g *term.Global, o service.Options, m service.Manager, dry bool) error {
	if dry {
		s, err := m.State()
		g.Say("the service is %s; it would be stopped and removed; %s and Cassandra's keystores would stay", s, o.Config.StateDir)
		return err
	}
	if err := m.Uninstall(); err != nil {
		return err
	}
	g.Say("the service is removed; %s and Cassandra's keystores stay", o.Config.StateDir)
	return nil
}

func serviceStatus(g *term.Global, _ service.Options, m service.Manager) error {
	s, err := m.State()
	if err != nil {
		return err
	}
	var p term.Pairs
	p.Add("service", "%s", s)
	object := map[string]any{"name": service.Name, "state": s}
	if err := g.Print(term.View{Object: object, Pairs: p, Name: func(any) string { return string(s) }}); err != nil {
		return err
	}
	switch s {
	case service.Running:
		return nil
	case service.NotThere:
		return service.ErrNotInstalled()
	}
	return fault.New(fault.Differs, "stopped", "")
}

func serviceRunCommand() *cobra.Command {
	var user string
	c := &cobra.Command{Use: "run", Short: "Run as a service (started by the service manager)", Args: cobra.NoArgs,
		Example: "  csm-agent service run --config /etc/csm/agent.yaml",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := service.BecomeUser(user); err != nil {
				return err
			}
			return runService(cmd)
		}}
	c.Flags().StringVar(&user, "user", "", "switch from root to this user first (for init scripts)")
	return c
}

func runService(cmd *cobra.Command) error {
	return service.Run(cmd.Context(), func(ctx context.Context, w io.Writer) error {
		conf, err := loadToRun(cmd)
		if err != nil {
			return err
		}
		log, err := logger(conf, w)
		if err != nil {
			return err
		}
		limitMemory()
		path := options(cmd).Path
		return run(ctx, conf, path, ceiling(cmd, conf, path), log, pushed{}, nil)
	})
}
