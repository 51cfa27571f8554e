package main

import (
	"bytes"
	"context"
	"io"
	"sync/atomic"

	"github.com/spf13/cobra"

	client "github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/firstrun"
	"github.com/cassandra-security-manager/csm/controller/server/hostsetup"
	"github.com/cassandra-security-manager/csm/controller/server/localadmin"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/controller/server/setup"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// initGuided is `init --cluster`: it creates and starts the controller, and then guides the operator through the rest.
func (r *initRequest) initGuided(cmd *cobra.Command) error {
	if term.Of(cmd).Machine() {
		return fault.New(fault.Invalid, "usage", "--cluster prints commands for a person, and has no other format").Do("leave out --output")
	}
	if err := r.guide.Check(); err != nil {
		return err
	}

	r.start, r.choices.FillsAll = true, true
	cfg, service, err := prepareHost(cmd, r.choices, nil)
	if err != nil {
		return err
	}
	if err := r.guide.FillNetworks(cmd.Context(), cfg.Advertise); err != nil {
		return err
	}
	if err := r.requireAdminFile(cmd, cfg); err != nil {
		return err
	}

	if service == nil {
		return r.guideInForeground(cmd, cfg)
	}
	if err := r.initService(cmd, service, cfg); err != nil {
		return err
	}
	return r.runGuide(cmd, cfg)
}

// requireAdminFile finds the administrator's file for a repeated init, also from another folder.
func (r *initRequest) requireAdminFile(cmd *cobra.Command, cfg settings.Config) error {
	if exists(r.AdminOut) || !setup.Installed(cfg) {
		return nil
	}

	saved := client.SavedCertificate(term.Of(cmd).Env, "https://"+cfg.APIAddress())
	if !cmd.Flags().Changed("admin-out") && exists(saved) {
		r.AdminOut = saved
		return nil
	}
	if exists(datadir.Dir(cfg.DataDir).Path("admin-out")) { // initService moves it
		return nil
	}

	return fault.New(fault.Invalid, "admin-file", "this host holds a controller already, and %s is not here", r.AdminOut).
		Do("name the administrator's file with --admin-out FILE; if it has left this host, go on with `csm` where it is (docs/start/setup.md)")
}

func (r *initRequest) runGuide(cmd *cobra.Command, cfg settings.Config) error {
	installed, err := describeInstalled(cfg)
	if err != nil {
		return err
	}
	guide, err := firstrun.LogIn(cmd, cfg, installed.Pin, r.AdminOut)
	if err != nil {
		return err
	}
	return guide.Run(r.guide, r.typed(term.Of(cmd)))
}

// guideInForeground is for a host without the package. The controller outlives a guide that fails, because others may depend on it.
func (r *initRequest) guideInForeground(cmd *cobra.Command, cfg settings.Config) error {
	if localadmin.IsServing(cmd.Context(), cfg) {
		return r.runGuide(cmd, cfg)
	}
	if !setup.Installed(cfg) {
		if _, err := r.create(cmd, cfg); err != nil {
			return err
		}
	}

	g := term.Of(cmd)
	hostsetup.MakeBackupFolder(g, options(cmd).Path, cfg)
	out := &setupLog{out: g.Err}
	log, err := quiet(cfg.Log).Logger(out) // the whole log would bury the questions
	if err != nil {
		return err
	}

	ctx, stop := context.WithCancel(cmd.Context())
	defer stop()
	cmd.SetContext(ctx)
	err = server.Run(ctx, cfg, log, func() {
		go func() {
			if err := r.runGuide(cmd, cfg); err != nil && ctx.Err() == nil {
				g.Fail(err)
			}
			out.isDone.Store(true)
			g.Say("\nThe controller runs in this terminal and logs only errors; use another for csm.\n" +
				"In production, let a service manager start `csm-controller run`.")
		}()
	})
	if ctx.Err() != nil {
		return nil
	}
	return err
}

// setupLog leaves out Raft's complaints until the guide is done. The leader calls each new controller before that listens.
type setupLog struct {
	out    io.Writer
	isDone atomic.Bool
}

func (l *setupLog) Write(line []byte) (int, error) {
	if !l.isDone.Load() && bytes.Contains(line, []byte("raft: failed to")) {
		return len(line), nil
	}
	return l.out.Write(line)
}
