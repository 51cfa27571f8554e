// Package server wires a controller: it lists the features, and opens, runs and stops them in order. It is the only
// package that knows all others.
//
// Nothing is served before the log and the state have passed the quorum's startup checks. A fault that puts the state in
// doubt ends the process.
package server

import (
	"context"
	"log/slog"
	"os"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/keys/erasure"
	"github.com/cassandra-security-manager/csm/controller/ops/drill/simulate"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/former"
	"github.com/cassandra-security-manager/csm/controller/platform/tracing"
	"github.com/cassandra-security-manager/csm/controller/platform/tracing/otlp"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/domain"
	"github.com/cassandra-security-manager/csm/controller/server/ports"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/controller/server/superseded"
	"github.com/cassandra-security-manager/csm/controller/server/upkeep"
	"github.com/cassandra-security-manager/csm/shared/host/owner"
)

// Run runs a controller until the context ends. ready is called once, when every port is open.
func Run(ctx context.Context, cfg settings.Config, log *slog.Logger, ready func()) error {
	d := datadir.Dir(cfg.DataDir)
	if err := owner.Check(cfg.DataDir); err != nil {
		return err
	}
	in, err := d.InstallationOf(cfg.Name)
	if err != nil {
		return err
	}
	if err := d.Tidy(); err != nil {
		return err
	}
	if in.Rehearsal {
		cfg, log = cfg.ForRehearsal(), log.With("rehearsal", true)
	}
	upkeep.ReleaseReserve(cfg.DataDir, log)
	b := Base{Config: cfg, Installation: in, Simulator: &simulate.Simulator{}, Clock: clockwork.NewRealClock(),
		Logger: log.With("controller", in.Name)}
	if b.Identity, err = datadir.OpenIdentity(d); err != nil {
		return err
	}

	if ready == nil {
		ready = func() {}
	}
	stop, err := superseded.Load(d)
	if err != nil {
		return err
	}
	if stop != nil {
		return b.refuseAll(ctx, *stop, ready)
	}

	if b.Vault, err = settings.UseVault(cfg, b.Logger); err != nil {
		return err
	}
	if b.Traces, err = otlp.Open(ctx, cfg.Tracing, in.Name, cfg.Region, b.Logger); err != nil {
		return err
	}
	defer b.Traces.Close()
	if b.Traces != nil {
		b.Logger = tracing.Logger(b.Logger)
	}
	stopLists := b.serveSavedLists()
	b.KEK, err = settings.AwaitKEK(ctx, d, cfg, b.Vault, b.Logger)
	stopLists()
	if err != nil {
		return err
	}
	return b.runUntilSuperseded(ctx, ready)
}

// fatal ends the process after a fault that puts its state in doubt. The supervisor restarts it, and the startup checks
// decide what can be repaired.
func (b Base) fatal(err error) {
	b.Logger.Error("cannot continue safely; stopping", "error", err)
	os.Exit(1)
}

// run opens the state and the quorum, wires the services and serves them.
func (b Base) run(ctx context.Context, recovery *supersession, ready func()) error {
	ccfg, err := domain.ConsensusConfig(b.Config, b.Installation, b.Identity, b.KEK, b.fatal, b.Logger)
	if err != nil {
		return err
	}
	if _, err := consensus.Prepare(ctx, ccfg); err != nil {
		return err
	}
	store, err := domain.OpenStore(ctx, b.Config, b.Installation, Modules(), b.fatal, b.Logger)
	if err != nil {
		return err
	}
	defer store.Close()
	if !store.IsBelowFloor() {
		if err := (erasure.Eraser{Store: store, DataDir: b.Config.DataDir, Logger: b.Logger}).Erase(ctx); err != nil {
			b.Logger.Warn("failed to erase unsealed password hashes before the start", "error", err)
		}
	}
	if ccfg.Listener, err = ports.Listen("listen.cluster", b.Config.Listen.Cluster); err != nil {
		return err
	}
	s := &server{upkeep: &upkeep.Upkeep{Config: b.Config, Installation: b.Installation, Identity: b.Identity, Logger: b.Logger}}
	ccfg.Drill, ccfg.Clock = b.Simulator, b.Simulator.Clock()
	ccfg.Able, ccfg.SignMember, ccfg.Tracer = s.upkeep.Able, s.upkeep.SignController, b.Traces.Tracer()
	ccfg.Superseded = func(stop former.Stop) { b.supersede(recovery, stop) }
	if s.node, err = consensus.Open(ctx, ccfg, store); err != nil {
		return err
	}
	defer s.node.Close()

	if err := b.awaitState(ctx, s.node); err != nil {
		return err
	}

	if s.Services, err = Wire(b, store, s.node); err != nil {
		return err
	}
	s.upkeep.Node, s.upkeep.Domain = s.node, s.Domain
	// The first request should find the keys open. If this fails, upkeep reports the cause and retries.
	if err := s.Keyring.Unseal(ctx); err != nil {
		b.Logger.Debug("the keyring is not open yet", "error", err)
	}
	return s.serve(ctx, recovery.serving, ready)
}
