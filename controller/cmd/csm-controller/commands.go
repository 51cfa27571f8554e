package main

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/localadmin"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// quiet raises the default log level to error, for short-lived commands.
func quiet(l term.Log) term.Log {
	if l.Level == "info" {
		l.Level = "error"
	}
	return l
}

func runCommand() *cobra.Command {
	return &cobra.Command{
		Use: "run", Short: "Run the controller", Args: cobra.NoArgs,
		Example: "  csm-controller run --config /etc/csm/controller.yaml",
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, err := load(cmd)
			if err != nil {
				return err
			}
			return serve(cmd, cfg)
		},
	}
}

func serve(cmd *cobra.Command, cfg settings.Config) error {
	log, err := cfg.Log.Logger(term.Of(cmd).Err)
	if err != nil {
		return err
	}
	context.AfterFunc(cmd.Context(), func() { term.Stopping(log) })
	if err := server.Run(cmd.Context(), cfg, log, func() { term.Ready(log) }); err != nil && cmd.Context().Err() == nil {
		return err
	}
	log.Info("stopped")
	return nil
}

func adminCommand() *cobra.Command {
	group := &cobra.Command{Use: "admin", Short: "Add or revoke administrators and viewers, on the host of a running controller"}
	var out, reason, role string
	add := &cobra.Command{
		Use: "add NAME", Short: "Create a key and client certificate for a person", Args: cobra.ExactArgs(1),
		Long: "The role admin may do everything. The role viewer can read what monitoring needs. csm renews a certificate\n" +
			"that is in use. With --role none the holder has no rights until `csm access grant` gives it a role.\n" +
			"If the name exists, it gets a new key and certificate, and the old ones are refused from then on. It keeps its\n" +
			"roles, unless --role admin or --role viewer replaces them.",
		Example: "  csm-controller admin add alice --out alice.pem\n  csm-controller admin add nagios --role viewer --out nagios.pem",
		RunE: func(cmd *cobra.Command, args []string) error {
			return withConfig(cmd, func(ctx context.Context, g *term.Global, cfg settings.Config) error {
				if out == "" {
					out = args[0] + ".pem"
				}
				res, err := localadmin.Add(ctx, cfg, args[0], role, out)
				if err != nil {
					return err
				}
				var p term.Pairs
				p.Add("name", "%s", res.Name)
				p.Add("role", "%s", res.Role)
				p.Add("key and certificate", "%s", res.File)
				p.Add("pin of the system CA", "%s", res.Pin)
				p.Add("log in with", "%s", shell.Join("csm", "context", "set", args[0], "--server", "https://"+cfg.APIAddress(),
					"--ca-pin", res.Pin, "--cert", res.File, "--key", res.File))
				return g.Print(term.View{Object: res, Pairs: p})
			})
		},
	}
	add.Flags().StringVar(&role, "role", "",
		"admin, viewer, or none for use with csm access grant (default: the current roles; admin for a new name)")
	add.Flags().StringVar(&out, "out", "", "output file (default NAME.pem)")
	var onlyThisAccount bool
	revoke := &cobra.Command{
		Use: "revoke NAME", Short: "Revoke the access of a person on every controller", Args: cobra.ExactArgs(1),
		Long:    "This also disables the user of that name and the person's linked accounts, and ends their API keys, links and join tokens.",
		Example: "  csm-controller admin revoke alice --reason 'left the team'",
		RunE: func(cmd *cobra.Command, args []string) error {
			return withConfig(cmd, func(ctx context.Context, g *term.Global, cfg settings.Config) error {
				if err := localadmin.Revoke(ctx, cfg, args[0], reason, onlyThisAccount); err != nil {
					return err
				}
				g.Say("%s is revoked", args[0])
				return nil
			})
		},
	}
	revoke.Flags().StringVar(&reason, "reason", "", "reason, for the audit log")
	revoke.Flags().BoolVar(&onlyThisAccount, "only-this-account", false, "revoke only the certificate, for example after its file was lost")
	group.AddCommand(add, revoke)
	return group
}

func withConfig(cmd *cobra.Command, do func(context.Context, *term.Global, settings.Config) error) error {
	cfg, err := load(cmd)
	if err != nil {
		return err
	}
	g := term.Of(cmd)
	ctx, cancel := g.Context(cmd.Context())
	defer cancel()
	return do(ctx, g, cfg)
}
