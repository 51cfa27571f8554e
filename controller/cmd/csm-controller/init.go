package main

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/firstrun"
	"github.com/cassandra-security-manager/csm/controller/server/hostsetup"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/controller/server/setup"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// initRequest holds the flags of init.
type initRequest struct {
	setup.InitOptions
	choices hostsetup.Choices
	guide   firstrun.Options
	start   bool
	// lines is nil until a question reads the terminal.
	lines chan string
}

func initCommand() *cobra.Command {
	r := initRequest{choices: hostsetup.Choices{IsFirst: true}}
	c := &cobra.Command{
		Use: "init", Short: "Create a new system with this controller as its first member", Args: cobra.NoArgs,
		Long: "init creates the system CA, the data key, a recovery share and the first administrator. Unless --root is none, it also creates a root CA and an issuing CA\n" +
			"for this region. It refuses a folder that already holds a controller.\n" +
			"With --cluster it starts the controller, waits for the others and asks for their keys. It then creates an issuing CA for each\n" +
			"region, turns on backups, and prints a link for the browser and the command that joins the nodes. You can repeat it.\n" +
			"--start alone only starts the controller. As root with the package, both enable the service and give csm a context.",
		Example: "  csm-controller init --cluster prod-eu --admin alice\n" +
			"  csm-controller init --admin alice --admin-out alice.pem --recovery-out recovery.key",
		RunE: func(cmd *cobra.Command, _ []string) error { return r.run(cmd) },
	}

	f := c.Flags()
	r.choices.AddFlags(f)
	r.guide.AddFlags(f)
	f.StringVar(&r.Admin, "admin", "admin", "name of the first administrator")
	f.StringVar(&r.AdminOut, "admin-out", "admin.pem", "file for the administrator's key and certificate")
	f.StringVar(&r.RecoveryOut, "recovery-out", "", "file for the recovery share (default: a terminal shows it; otherwise it waits on the controllers)")
	f.String(shareFlag, "", "read the recovery share from standard input")
	_ = f.MarkHidden(shareFlag)
	f.StringVar(&r.Root, "root", "lab",
		"lab: a root, and an issuer for this region; subordinate: a request for an issuer under\n"+
			"your own CA; offline: no CA yet, issuers are signed elsewhere (csm ca csr, csm ca install); none: no CA yet")
	f.StringVar(&r.KeyProtection, "key-protection", "",
		"where the keys of the system CA and of the first CA are made and kept: hsm or vault (default: encrypted in the state)")
	f.StringVar(&r.Signatures, "signatures", "",
		"signatures of the root of --root lab: hybrid or classical (default: as for csm ca create)")
	f.StringVar(&r.PKIURL, "pki-url", "",
		"URL of revocation lists and CA certificates in certificates of the first issuer (default pki_url)")
	f.StringVar(&r.CSROut, "csr-out", "csm-issuer.csr", "file for the CSR of --root subordinate")
	f.BoolVar(&r.start, "start", false, "run the controller afterwards; if data_dir holds one already, only run it")
	return c
}

func (r *initRequest) run(cmd *cobra.Command) error {
	if cmd.Flags().Changed("cluster") {
		return r.initGuided(cmd)
	}
	if cmd.Flags().Changed("network") || cmd.Flags().Changed("controllers") {
		return fault.New(fault.Invalid, "usage", "--network and --controllers need --cluster").Do("add --cluster NAME")
	}

	r.choices.FillsAll = isAttended(term.Of(cmd))
	cfg, service, err := prepareHost(cmd, r.choices, nil)
	if err != nil {
		return err
	}
	if r.start && service != nil {
		return r.startService(cmd, service, cfg)
	}
	if r.start && setup.Installed(cfg) {
		return serve(cmd, cfg)
	}

	res, err := r.create(cmd, cfg)
	if err != nil {
		return err
	}
	if !term.Of(cmd).Machine() {
		r.sayNext(cmd, res)
	}
	if !r.start {
		return nil
	}
	return serve(cmd, cfg)
}

// create makes the system as the calling user, and prints it.
func (r *initRequest) create(cmd *cobra.Command, cfg settings.Config) (res setup.InitResult, err error) {
	g := term.Of(cmd)
	log, err := quiet(cfg.Log).Logger(g.Err)
	if err != nil {
		return res, err
	}
	if r.start {
		if err := refuseSecondSystem(cfg, r.InitOptions); err != nil {
			return res, err
		}
	}

	if !setup.Installed(cfg) {
		if err := r.chooseShare(cmd); err != nil {
			return res, err
		}
	}

	if !cmd.Flags().Changed("timeout") {
		g.Timeout += cfg.DiskStallLimit
	}
	ctx, cancel := g.Context(cmd.Context())
	defer cancel()
	if res, err = setup.Init(ctx, cfg, r.InitOptions, log); err != nil {
		return res, err
	}
	return res, g.Print(term.View{Object: res, Pairs: initPairs(res)})
}

func (r *initRequest) sayNext(cmd *cobra.Command, res setup.InitResult) {
	g, where := term.Of(cmd), "in another terminal"
	if !r.start {
		where = "after `" + startCommand(cmd) + "`"
	}

	file, _ := filepath.Abs(r.AdminOut) // init has just written it
	login := shell.Join("csm", "context", "set", res.Controller, "--server", "https://"+res.APIAddress, "--ca-pin", res.Pin,
		"--cert", file, "--key", file)
	g.Say("next, %s:\n%s\ncsm system join-command   # for each other controller", where, login)
}

// startService is `init --start` for the package.
func (r *initRequest) startService(cmd *cobra.Command, s *hostsetup.Service, cfg settings.Config) error {
	if err := r.initService(cmd, s, cfg); err != nil {
		return err
	}
	if !exists(r.AdminOut) || term.Of(cmd).Machine() {
		return nil
	}

	installed, err := describeInstalled(cfg)
	if err != nil {
		return err
	}
	guide, err := firstrun.LogIn(cmd, cfg, installed.Pin, r.AdminOut)
	if err != nil {
		return err
	}
	return guide.InviteControllers()
}

func initPairs(res setup.InitResult) term.Pairs {
	var p term.Pairs
	p.Add("system", "%s", res.SystemID)
	p.Add("pin of the system CA", "%s", res.Pin)
	p.Add("controller", "%s, key %s", res.Controller, res.Fingerprint)
	p.Add("administrator", "%s, key and certificate in %s; csm renews it while you use it", res.Admin, res.AdminFile)
	switch {
	case res.Recovery != "":
		p.Add("recovery share", "%s: carry it away from this machine now", res.Recovery)
	case res.IsShareWaiting:
		p.Add("recovery share", "waits on the controllers; on your own machine, run: csm key recovery download")
	default:
		p.Add("recovery share", "only you have it")
	}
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
	if !exists(opt.AdminOut) {
		return nil
	}
	return fault.New(fault.Conflict, "data-missing", "%s holds no controller, but %s is left from an earlier init", cfg.DataDir, opt.AdminOut).
		Do("mount the controller's volume there, or restore a backup; for a new system, remove %s", strings.TrimSpace(opt.AdminOut+" "+opt.RecoveryOut))
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
