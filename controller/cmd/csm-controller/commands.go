package main

import (
	"context"
	"os"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/hostsetup"
	"github.com/cassandra-security-manager/csm/controller/server/localadmin"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/controller/server/setup"
	"github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func initCommand() *cobra.Command {
	var opt setup.InitOptions
	var choices hostsetup.Choices
	var start bool
	c := &cobra.Command{
		Use: "init", Short: "Create a new system with this controller as its first member", Args: cobra.NoArgs,
		Long: "init creates the system CA, the data key, a recovery share and the first administrator. Unless --root is none, it also creates a root CA and an issuing CA\n" +
			"for this region. It refuses a folder that already holds a controller.\n" +
			"As root with the package, --start enables the service. Unless the output is JSON or YAML, it then gives csm a context\n" +
			"and prints the command that joins two more controllers. You can repeat it.",
		Example: "  csm-controller init --start --region eu-west --admin alice\n" +
			"  csm-controller init --admin alice --admin-out alice.pem --recovery-out recovery.key",
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, service, err := prepareHost(cmd, choices, nil)
			if err != nil {
				return err
			}
			if start && service != nil {
				return initService(cmd, service, cfg, opt)
			}
			if start && setup.Installed(cfg) {
				return serve(cmd, cfg)
			}
			g := cli.Of(cmd)
			log, err := quiet(cfg.Log).Logger(g.Err)
			if err != nil {
				return err
			}
			if !cmd.Flags().Changed("timeout") {
				g.Timeout += cfg.DiskStallLimit
			}
			ctx, cancel := g.Context(cmd.Context())
			defer cancel()
			if start {
				if err := refuseSecondSystem(cfg, opt); err != nil {
					return err
				}
			}
			res, err := setup.Init(ctx, cfg, opt, log)
			if err != nil {
				return err
			}
			if !start && !g.Machine() {
				g.Say("next: %s, then csm context set … --server https://%s", startCommand(cmd), res.APIAddress)
			}
			if err := g.Print(cli.View{Object: res, Pairs: initPairs(res)}); err != nil || !start {
				return err
			}
			return serve(cmd, cfg)
		},
	}
	f := c.Flags()
	choices.AddFlags(f)
	f.StringVar(&opt.Admin, "admin", "admin", "name of the first administrator")
	f.StringVar(&opt.AdminOut, "admin-out", "admin.pem", "file for the administrator's key and certificate")
	f.StringVar(&opt.RecoveryOut, "recovery-out", "csm-recovery.key", "file for the recovery share")
	f.StringVar(&opt.Root, "root", "lab",
		"lab: a root, and an issuer for this region; subordinate: a request for an issuer under\n"+
			"your own CA; offline: no CA yet, issuers are signed elsewhere (csm ca csr, csm ca install); none: no CA yet")
	f.StringVar(&opt.KeyProtection, "key-protection", "",
		"where the keys of the system CA and of the first CA are made and kept: hsm or vault (default: encrypted in the state)")
	f.StringVar(&opt.Signatures, "signatures", "",
		"signatures of the root of --root lab: hybrid or classical (default: as for csm ca create)")
	f.StringVar(&opt.PKIURL, "pki-url", "",
		"URL of revocation lists and CA certificates in certificates of the first issuer (default pki_url)")
	f.StringVar(&opt.CSROut, "csr-out", "csm-issuer.csr", "file for the CSR of --root subordinate")
	f.BoolVar(&start, "start", false, "run the controller afterwards; if data_dir holds one already, only run it")
	return c
}

func initPairs(res setup.InitResult) cli.Pairs {
	var p cli.Pairs
	p.Add("system", "%s", res.SystemID)
	p.Add("pin of the system CA", "%s", res.Pin)
	p.Add("controller", "%s, key %s", res.Controller, res.Fingerprint)
	p.Add("administrator", "%s, key and certificate in %s; csm renews it while you use it", res.Admin, res.AdminFile)
	p.Add("recovery share", "%s: carry it away from this machine now", res.Recovery)
	if res.KeyProtection != "" {
		p.Add("keys of the CAs", "in %s; no backup of CSM holds them, so back them up there", res.KeyProtection)
	}
	if res.Request != "" {
		p.Add("request", "%s: have it signed as a CA, then csm ca install root --chain FILE", res.Request)
	}
	if res.Root != "" {
		p.Add("root", "%s", res.Root)
		p.Add("issuer", "%s", res.Issuer)
	}
	return p
}

// refuseSecondSystem stops a container that has lost its data volume from starting over with new CAs.
func refuseSecondSystem(cfg settings.Config, opt setup.InitOptions) error {
	if err := datadir.Dir(cfg.DataDir).UndoInit(); err != nil {
		return err
	}
	if _, err := os.Stat(opt.AdminOut); err != nil {
		return nil
	}
	return fault.New(fault.Conflict, "data-missing", "%s holds no controller, but %s is left from an earlier init", cfg.DataDir, opt.AdminOut).
		Do("mount the controller's volume there, or restore a backup; for a new system, remove %s and %s", opt.AdminOut, opt.RecoveryOut)
}

// quiet raises the default log level to error, for short-lived commands.
func quiet(l cli.Log) cli.Log {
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
	log, err := cfg.Log.Logger(cli.Of(cmd).Err)
	if err != nil {
		return err
	}
	context.AfterFunc(cmd.Context(), func() { cli.Stopping(log) })
	if err := server.Run(cmd.Context(), cfg, log, func() { cli.Ready(log) }); err != nil && cmd.Context().Err() == nil {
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
			return withConfig(cmd, func(ctx context.Context, g *cli.Global, cfg settings.Config) error {
				if out == "" {
					out = args[0] + ".pem"
				}
				res, err := localadmin.Add(ctx, cfg, args[0], role, out)
				if err != nil {
					return err
				}
				var p cli.Pairs
				p.Add("name", "%s", res.Name)
				p.Add("role", "%s", res.Role)
				p.Add("key and certificate", "%s", res.File)
				p.Add("pin of the system CA", "%s", res.Pin)
				return g.Print(cli.View{Object: res, Pairs: p})
			})
		},
	}
	add.Flags().StringVar(&role, "role", "",
		"admin, viewer, or none for use with csm access grant (default: the current roles; admin for a new name)")
	add.Flags().StringVar(&out, "out", "", "output file (default NAME.pem)")
	revoke := &cobra.Command{
		Use: "revoke NAME", Short: "Revoke the access of a person on every controller", Args: cobra.ExactArgs(1),
		Example: "  csm-controller admin revoke alice --reason 'left the team'",
		RunE: func(cmd *cobra.Command, args []string) error {
			return withConfig(cmd, func(ctx context.Context, g *cli.Global, cfg settings.Config) error {
				if err := localadmin.Revoke(ctx, cfg, args[0], reason); err != nil {
					return err
				}
				g.Say("%s is revoked", args[0])
				return nil
			})
		},
	}
	revoke.Flags().StringVar(&reason, "reason", "", "reason, for the audit log")
	group.AddCommand(add, revoke)
	return group
}

func withConfig(cmd *cobra.Command, do func(context.Context, *cli.Global, settings.Config) error) error {
	cfg, err := load(cmd)
	if err != nil {
		return err
	}
	g := cli.Of(cmd)
	ctx, cancel := g.Context(cmd.Context())
	defer cancel()
	return do(ctx, g, cfg)
}
