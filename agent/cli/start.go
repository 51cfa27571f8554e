package cli

import (
	"context"
	"reflect"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/agent/restart"
	"github.com/cassandra-security-manager/csm/agent/setup"
	"github.com/cassandra-security-manager/csm/agent/state"
	shared "github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/systemd"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// configPoll is how often an agent in the foreground reads agent.yaml.
const configPoll = time.Second

// startAgent starts the service if this caller manages one that fits, and else runs the agent until Ctrl-C.
func startAgent(cmd *cobra.Command, h *setup.Host, unit setup.Unit, managed, changed bool) error {
	g, ctx := term.Of(cmd), cmd.Context()
	began := time.Now()
	running := state.InUse(h.StateFolder())
	switch {
	case running && !(unit.Active && changed):
		g.Say("the agent is already running")
		return awaitPrepared(ctx, g, h, time.Time{})
	case unit.Loaded && !h.Account.Is(unit.User):
		g.Say("csm-agent.service is not used, because it does not run as %s (docs/start/packages.md shows how to change that)",
			h.Account.Name)
	case managed:
		verb := "start"
		if running {
			verb = "restart"
		}
		err := unit.Control(ctx, verb)
		if err == nil {
			g.Say("started csm-agent.service; its log: journalctl -u csm-agent")
		}
		if err == nil && unit.Loaded {
			return awaitPrepared(ctx, g, h, began)
		}
		if err == nil || unit.Loaded {
			return err
		}
	}
	restarter, err := keepRootHelper(h)
	if err != nil {
		return err
	}
	if err := h.Account.Become(); err != nil {
		return err
	}
	g.Say("the agent runs in this terminal; Ctrl-C stops it, and the same command starts it again")
	limitMemory()
	go func() {
		if err := awaitPrepared(ctx, g, h, began); err != nil && ctx.Err() == nil {
			g.Say("%v", err)
		}
	}()
	for ctx.Err() == nil {
		err := runUntilChanged(cmd, h.Path(), restarter)
		// `csm-agent mode` and `status` take the lock for an instant to see whether an agent runs.
		if fault.HasReason(err, "state-in-use") && pause(ctx, configPoll) && !state.InUse(h.StateFolder()) {
			continue
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// runUntilChanged runs the agent until agent.yaml has another valid content. It stands in for the restart of a service.
func runUntilChanged(cmd *cobra.Command, path string, restarter restart.Host) error {
	read := func() (config.Config, error) {
		c, err := shared.Load(config.Defaults(), shared.Options{Path: path})
		if err != nil {
			return c, err
		}
		p := &shared.Problems{Path: path}
		c.ForRun(p)
		return c, p.Err()
	}
	conf, err := read()
	if err != nil {
		return err
	}
	log, err := logger(conf, term.Of(cmd).Err)
	if err != nil {
		return err
	}
	if kept, ok := restarter.(restart.Client); ok { // the node may have moved to another file
		restarter = kept.For(conf.Cassandra[0].Config)
	}
	ctx, stop := context.WithCancel(cmd.Context())
	defer stop()
	go func() {
		for pause(ctx, configPoll) {
			if now, err := read(); err == nil && !reflect.DeepEqual(now, conf) {
				log.Info("agent.yaml changed; restarting")
				stop()
			}
		}
	}()
	return run(ctx, conf, path, config.Ceiling(path, conf.AgentMode()), log, pushed{}, restarter)
}

// pause reports false if the context ended first.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// service warns of an agent that a reboot would end.
func (d *doctor) service(ctx context.Context, path string) {
	if path == config.DefaultPath && systemd.Show(ctx, "csm-agent.service").Disabled() {
		d.add("service", "warning", "systemctl enable --now csm-agent", "csm-agent.service is disabled, so it does not start at boot")
	}
}
