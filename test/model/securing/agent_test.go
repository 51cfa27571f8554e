//go:build unix

package securing

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/guard"
	"github.com/cassandra-security-manager/csm/agent/restart"
	"github.com/cassandra-security-manager/csm/agent/selfcheck"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// An agent drives the real restart.Runner and guard.Guard, as package agent/node does.
type agent struct {
	joining.Joined
	// runner is nil while the agent is not running.
	runner *restart.Runner
	guard  *guard.Guard
	starts uint64
	// file is nil if cassandra.yaml or the process has changed since the last reading.
	file *cassandra.Instance

	// stream is empty while the agent is not connected. target is the last one that it has received.
	stream  string
	target  *agentv1.Target
	signals *state.Watch
	// repairKnownSince is the turn in which the agent first reported a repair, or 0.
	repairKnownSince int
	// permitted is the turn in which the agent got its permission to restart, or 0.
	permitted int

	checked selfcheck.Report
	// hook takes the result of the running hook, and hookEnded says that the runner has it.
	hookCalled chan chan<- error
	hook       chan<- error
	hookEnded  chan struct{}

	health health
	sent   []byte
}

// helper is the real helper, but its hook is the simulated restart.
type helper struct {
	restart.Site
	w *world
	h *host
}

func (x helper) EditFrom(ctx context.Context, from restart.Recall, want nodeconfig.Settings, password string) error {
	defer x.w.noteWrite(x.h)
	return x.Site.EditFrom(ctx, from, want, password)
}

func (x helper) Restore(ctx context.Context, want nodeconfig.Settings) error {
	defer x.w.noteWrite(x.h)
	return x.Site.Restore(ctx, want)
}

func (x helper) RestoreWhole(ctx context.Context, want nodeconfig.Settings) error {
	defer x.w.noteWrite(x.h)
	return x.Site.RestoreWhole(ctx, want)
}

func (x helper) Restart(context.Context) error {
	result := make(chan error)
	x.h.agent.hookCalled <- result
	return <-result
}

func (a *agent) hookRuns() bool { return a != nil && a.hook != nil }

func (a *agent) endHook(err error) {
	if a.hookRuns() {
		a.hook <- err
		<-a.hookEnded
		a.hook = nil
	}
}

// enrol joins the agent of a host with a token, and starts it.
func (w *world) enrol(h *host, token string) {
	if token == "" {
		var err error
		token, _, err = w.csm.Joining.CreateToken(w.ctx, w.cluster, joining.TokenSpec{Node: h.name, Names: namesOf(h)}, operatorName)
		w.must(err)
	}

	h.agent = &agent{hookCalled: make(chan chan<- error), hookEnded: make(chan struct{})}
	joined, err := w.csm.Joining.Join(w.ctx, joining.JoinSpec{Token: token, Key: certificate.Fingerprint([]byte(h.dir)), Cluster: w.cluster,
		Peer: h.address(), Agent: agentFacts(h), Instance: instanceFacts(h)})
	w.must(err)

	h.agent.Joined, h.agent.signals = joined, w.csm.Log.Store.Watch(fleetdb.TargetSignals(joined.Node)...)
	w.startAgent(h)
}

func namesOf(h *host) nodenames.Names {
	return nodenames.Names{IPs: slices.Compact([]string{h.address(), h.listenAddress()})}
}

func (w *world) startAgent(h *host) {
	a, dir := h.agent, filepath.Join(h.dir, "state")
	w.must(os.MkdirAll(dir, 0o700))

	site := restart.Site{Config: h.config(), Read: h.readOptions(), StoreFolder: filepath.Join(h.dir, "tls"), Timeout: hookTimeout}
	if !w.byHand && !w.inPods {
		site.ManageYAML, site.Hook = true, filepath.Join(h.dir, "hook")
	}

	a.runner = restart.Open(restart.Options{Site: site, Host: helper{site, w, h}, Dir: dir, Logger: slog.New(slog.DiscardHandler),
		Wake: func() { a.hookEnded <- struct{}{} }, HasInstalled: func(string) bool { return h.isKnown() }})

	var err error
	a.guard, err = guard.Open(a.runner, a.UID, false)
	w.must(err)

	a.starts++
	a.file, a.target, a.checked, a.health = nil, nil, selfcheck.Report{}, health{}
}

// killAgent ends the agent. A hook that it has started goes on.
func (w *world) killAgent(h *host) {
	if a := h.agent; a != nil {
		w.disconnect(h)
		a.endHook(errors.New("killed"))
		a.runner, a.guard = nil, nil
	}
}

func (w *world) disconnect(h *host) {
	if a := h.agent; a != nil && a.stream != "" {
		w.must(w.csm.Fleet.Disconnected(w.ctx, a.UID, a.Incarnation, a.stream))
		a.stream = ""
	}
}

// runAgent is one round of the agent's main loop.
func (w *world) runAgent(h *host) {
	a := h.agent
	if a == nil || a.runner == nil {
		return
	}

	w.observe(h)
	if a.stream == "" && w.hasLeader {
		w.report(h)
	}
	if a.stream != "" {
		w.receiveTarget(h)
	}

	for range 4 {
		w.tendStores(h)
		before := a.runner.Facts().Phase
		if !w.tendConfig(h) && a.runner.Facts().Phase == before {
			break
		}
	}

	if a.stream != "" {
		w.report(h)
	}
}

// isAtRest reports whether a round of the main loop would do nothing.
func (w *world) isAtRest(h *host) bool {
	a := h.agent
	hasNews := a.stream == "" || a.target == nil || a.file == nil || len(a.signals.C()) > 0

	isMoving := h.isMoving() || !hasNews && h.isBehind()
	isStepping := a.runner.Poll() > 0 && a.runner.Step.Phase != agentv1.StepPhase_STEP_PHASE_READY && h.startIn == 0

	return !hasNews && !isMoving && !isStepping && !w.isCheckDue(h)
}

func (w *world) observe(h *host) {
	a := h.agent
	if a.file != nil {
		return
	}

	a.file = w.parseYAML(h)
	a.file.Process = h.process
	if h.running != nil {
		a.file.Launch.Running = h.running.JVM
	}

	a.runner.Observe(a.file)
	a.guard.Observe(a.file)
}

func (w *world) receiveTarget(h *host) {
	a := h.agent
	select {
	case <-a.signals.C():
	default:
		if a.target != nil {
			return
		}
	}

	var target *agentv1.Target
	w.onController(func() (err error) {
		target, _, err = w.csm.Fleet.Target(w.ctx, a.Node)
		return err
	})

	until := target.GetMigration().GetRestartUntil()
	if until != nil && until.AsTime() != a.target.GetMigration().GetRestartUntil().AsTime() {
		a.permitted = w.turns - 1 // the leader decides at the end of a turn
	}

	a.target = target
	a.guard.Accept(a.UID, target)
}

// tendConfig reports whether cassandra.yaml has changed.
func (w *world) tendConfig(h *host) (changed bool) {
	a := h.agent
	v := restart.View{Now: w.now(), Target: a.target.GetMigration(), Informed: a.target != nil, Required: a.guard.Required,
		Up: h.running != nil, Alone: !w.isLarge && len(w.members()) == 1, Isolated: func() string { return w.whyIsolated(h) },
		PeersDown: func() bool { return w.arePeersDown(h) }, Checked: a.checked, Check: func() { a.checked = w.selfCheck(h) }}
	if a.target.GetFrozen().GetActive() {
		v.Held = errors.New("frozen")
	}
	if !h.hasStores(a.file) || h.isMoving() {
		v.Stores = "a store is not ready"
	}

	changed = a.runner.Advance(w.ctx, v)
	if a.runner.HookRuns() && a.hook == nil && h.startIn == 0 {
		a.hook = <-a.hookCalled
		w.beginRestart(h)
	}
	w.observe(h)

	changed = a.guard.Advance(w.ctx, guard.View{Now: v.Now, Held: v.Held, Listens: v.Up}) || changed
	w.observe(h)
	return changed || a.checked.Time != v.Checked.Time
}

func (w *world) whyIsolated(h *host) string {
	isPeer := func(other *host) bool { return other != h && canLink(h, other) }
	if len(w.members()) > 1 && !slices.ContainsFunc(w.hosts, isPeer) {
		return "Cassandra sees no other node up"
	}
	return ""
}

func (w *world) arePeersDown(h *host) bool {
	isRunningPeer := func(other *host) bool { return other != h && other.running != nil }
	return len(w.members()) > 1 && !slices.ContainsFunc(w.members(), isRunningPeer)
}

func (w *world) selfCheck(h *host) selfcheck.Report {
	r := selfcheck.Report{Process: h.process.ID, Time: w.now(), Clients: map[string]int{},
		Results: []selfcheck.Result{{Name: selfcheck.OwnPort}, {Name: selfcheck.Query}}}
	if h.isBroken {
		r.Results[0].Failure = "Cassandra cannot reach its own internode port"
	}

	for _, c := range w.clientsOf(h) {
		r.Clients[fmt.Sprint("java at ", c.address())] = 1
	}
	return r
}
