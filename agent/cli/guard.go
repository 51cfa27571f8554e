package cli

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/agent/guard"
	"github.com/cassandra-security-manager/csm/agent/node/decide"
	"github.com/cassandra-security-manager/csm/agent/node/nodestatus"
	"github.com/cassandra-security-manager/csm/agent/restart"
	"github.com/cassandra-security-manager/csm/agent/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// packagedRestartSocket is that of csm-agent-restart.socket. Cassandra's unit lacks the variable that names it to the agent.
const packagedRestartSocket = "/run/csm-agent/restart.sock"

// readGuard compares cassandra.yaml with the saved protections, beside the agent. host may be nil unless the caller repairs.
func readGuard(conf config.Config, in config.Instance, host restart.Host) (*guard.Guard, error) {
	id, err := state.ReadIdentity(conf.Folder(in))
	if err != nil {
		return nil, err
	}
	if id == nil {
		id = &state.Identity{}
	}

	site := in.RestartSite("")
	site.Read = nodestatus.Reading(conf, in)
	runner := restart.Open(restart.Options{Site: site, Host: host, Dir: conf.Folder(in), Logger: slog.New(slog.DiscardHandler)})
	g, err := guard.Open(runner, id.UID, in.RepairYAML)
	if err != nil || len(g.Required) == 0 {
		return g, err
	}

	file, _, err := site.Read.Read(in.Config)
	if err == nil && file.Settings() == nil {
		err = fault.New(fault.Invalid, "not-understood", "a TLS section of %s is not understood", in.Config).Do("run `csm-agent inspect`")
	}
	g.Observe(file)
	return g, err
}

// guardStart repairs a weaker cassandra.yaml where agent.yaml allows that, and warns otherwise. It never stops the start.
func guardStart(ctx context.Context, cmd *cobra.Command, conf config.Config, in config.Instance) []ensured {
	warn := func(code, message, remedy string) []ensured {
		return []ensured{{Instance: in.StateName(), Code: code, Message: message, Remedy: remedy}}
	}

	path := options(cmd).Path
	if _, err := os.Stat(packagedRestartSocket); err == nil && conf.RestartSocket == "" && path == config.DefaultPath {
		conf.RestartSocket = packagedRestartSocket
	}
	self, _ := os.Executable() // without it the helper does not start, and says so

	host := restartHost(conf, in, self, path)
	g, err := readGuard(conf, in, host)

	// A new folder looks weaker until the helper has brought its notes, which any request makes it do.
	mayRepair := in.RepairYAML && whyStoppedOffline(conf, in, term.Of(cmd).Now()) == nil
	if err == nil && mayRepair && len(g.Lacking()) > 0 && host.CheckWrite(ctx) == nil {
		g, err = readGuard(conf, in, host)
	}
	if err != nil {
		return warn("protections-unknown", "the protections were not checked: "+err.Error(), "")
	}
	if now := term.Of(cmd).Now(); g.BeforeStart(ctx, now, whyStoppedOffline(conf, in, now)) {
		s := g.Status()
		message := "cassandra.yaml was weaker than the cluster requires; repaired " + strings.Join(s.Keys, ", ")
		if s.Problem != "" {
			message += ". The controllers will not learn of it: " + s.Problem
		}
		return warn("file-repaired", message, "give the settings of `csm protection export` to the tool that writes the file")
	}
	if message, remedy := g.Status().Weakness(); message != "" {
		return warn("file-weaker", message, remedy)
	}
	return nil
}

// whyStoppedOffline says why local files, or what the agent last received, forbid changes.
func whyStoppedOffline(conf config.Config, in config.Instance, now time.Time) error {
	frozen, err := state.ReadFreeze(conf.Folder(in))
	if err != nil {
		return fmt.Errorf("read the saved freeze: %w", err)
	}
	if f := decide.InForce(frozen, now); f != nil {
		return fault.New(fault.Refused, "frozen", "%s", decide.FreezeWords(f))
	}

	if last, _, _ := nodestatus.ReadStatus(conf.Folder(in)); last.Suspended != "" {
		return fault.New(fault.Refused, "suspended", "the controllers suspended this agent: %s", last.Suspended)
	}
	return stopped(conf)
}

func (d *doctor) protections(conf config.Config, in config.Instance) {
	name := in.StateName() + " protections"
	g, err := readGuard(conf, in, nil)
	if err != nil {
		d.add(name, "warning", "", "unknown: %v", err)
		return
	}

	s := g.Status()
	last, _, _ := nodestatus.ReadStatus(conf.Folder(in))
	s.Problem = last.Protections.Problem
	if message, remedy := s.Weakness(); message != "" {
		d.add(doNotRestart, "bad", remedy, "%s", message)
	} else if len(s.Required) > 0 {
		d.add(name, "good", "", "%s", s.Summary())
	}
}
