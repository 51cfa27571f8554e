package node

import (
	"cmp"
	"context"
	"net/netip"
	"os"
	"slices"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/guard"
	"github.com/cassandra-security-manager/csm/agent/links"
	"github.com/cassandra-security-manager/csm/agent/node/decide"
	"github.com/cassandra-security-manager/csm/agent/restart"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// configKeeper is the part of the main loop that edits Cassandra's files and restarts it: the steps of a migration, and the guard.
type configKeeper struct {
	*instance
	runner  *restart.Runner
	guard   *guard.Guard
	library libraryCheck
	// process is Cassandra's as it was first seen, because each reading of its start differs a little.
	process cassandra.Process
}

// startOf returns when Cassandra started, in Unix seconds, or 0.
func (ck *configKeeper) startOf(p cassandra.Process) int64 {
	if p.ID != ck.process.ID {
		ck.process = p
	}
	if ck.process.Started.IsZero() {
		return 0
	}
	return ck.process.Started.Unix()
}

func (ck *configKeeper) openMigration() {
	site := ck.o.Instance.RestartSite(ck.o.Watched)
	site.Read.Proc = ck.o.Proc
	if ck.o.Restarter == nil {
		site.ManageYAML, site.Hook = false, ""
	}
	ck.runner = restart.Open(restart.Options{Site: site, Host: ck.o.Restarter, Dir: ck.folder.Dir(), Logger: ck.log, Wake: ck.poke,
		HasInstalled: ck.hasInstalled, Anchors: ck.targetAnchors, Now: ck.now})
}

func (in *instance) hasInstalled(store string) bool {
	_, err := os.Stat(in.installer.Record(in.site(&cassandra.Store{Name: store})))
	return err == nil
}

// migrate advances the node's step of a migration, if it has one.
func (n *Node) migrate(ctx context.Context, target *agentv1.Target) {
	if target.GetMigration() == nil && n.config.runner.IsIdle() {
		return
	}
	v := restart.View{Now: n.now(), Target: target.GetMigration(), Informed: target != nil, Held: n.whyHeld(), Required: n.config.guard.Required,
		Up: n.inst != nil && n.presence.Normal(), Stores: cmp.Or(n.unusableStores(), n.config.whyNoJMXLoginFile()),
		Isolated: func() string { return n.config.isolated(ctx) }, PeersDown: func() bool { return n.config.arePeersDown(ctx, n.inst) }}
	if n.inst != nil {
		v.LogFile = n.logFile(n.inst)
	}
	if n.o.Examine {
		n.mu.Lock()
		v.Checked, v.Check, v.Alone = n.checked.report, n.askSelfCheck, len(n.ring.view.GetMembers()) == 1
		n.mu.Unlock()
	}

	if n.config.runner.Advance(ctx, v) {
		n.inspect(ctx, true)
		n.poke()
	}
	if v.Held == nil && n.config.runsWithStep(v.Up) {
		n.config.removeUnusedPeerStores()
	}
	n.prepareHello()
}

// runsWithStep reports whether Cassandra and its file both have the settings of the last step, so that no earlier store is needed.
func (ck *configKeeper) runsWithStep(isUp bool) bool {
	step := ck.runner.Step
	switch {
	case step.Phase != agentv1.StepPhase_STEP_PHASE_DONE: // the step may still be undone
		return false
	case !isUp:
		return false
	case ck.inst == nil:
		return false
	}
	return nodeconfig.Same(ck.inst.Settings(), step.Want)
}

// unusableStores says why Cassandra must not be restarted with the stores that are on disk, or "".
func (n *Node) unusableStores() string {
	for _, s := range n.storesNow() {
		f, a := n.factsOf(s.Name), decide.Next(n.mover.view(s))
		missing := len(f.LeafSha256) == 0 || len(f.Anchors) == 0 && !s.TrustUnused
		broken := f.State == agentv1.InstallState_INSTALL_STATE_MOVING || f.State == agentv1.InstallState_INSTALL_STATE_FAILED
		if missing || broken || s.Dormant && (a.Do != decide.Rest || a.Reason == "no-target") {
			return "store " + s.Name + " is not ready: " + cmp.Or(f.Detail, a.Message)
		}
	}
	return ""
}

// isolated says why the node has not found its ring after a restart, or "". Open ports do not show that: a node whose TLS
// settings its peers refuse starts like any other.
func (ck *configKeeper) isolated(ctx context.Context) string {
	ck.mu.Lock()
	hasJustFailed := ck.o.Clock.Since(ck.ring.failed) < relistAfter
	ck.mu.Unlock()
	if !hasJustFailed { // the step asks five times a second, and each failure has started a JVM
		ck.listRing(ctx)
	}

	ck.mu.Lock()
	view := ck.ring.view
	ck.mu.Unlock()
	up := 0
	for _, m := range view.GetMembers() {
		if m.Up {
			up++
		}
	}
	switch {
	case view.GetError() != "":
		return "the ring cannot be listed: " + view.Error
	case up < min(2, len(view.GetMembers())):
		return "Cassandra sees no other node up"
	}
	return ""
}

// checkLinks tells which inbound links are encrypted, and tries mutual handshakes if asked to. It returns nil unless a
// migration runs.
func (hc *healthChecker) checkLinks(ctx context.Context, inst *cassandra.Instance, t *agentv1.MigrationTarget, seq uint64) *agentv1.LinkCheck {
	if t == nil {
		return nil
	}
	c, err := hc.judgeLinks(inst)
	if err != nil {
		c = &agentv1.LinkCheck{Unseen: clip.Bytes(err.Error(), 500)}
	}
	c.Look, c.UsesDefaultRole = seq, hc.o.Instance.CQL.Username == nodeconfig.DefaultRole
	c.Watches = t.Watch
	if t.Handshake {
		hc.dialPeers(ctx, inst, hc.peers(ctx, inst), c)
	}
	return c
}

func (hc *healthChecker) judgeLinks(inst *cassandra.Instance) (*agentv1.LinkCheck, error) {
	port := links.PortOf(inst)
	hc.mu.Lock()
	port.IsShared = slices.ContainsFunc(inst.Peers(hc.ring.view, nil), func(p cassandra.Peer) bool { return p.Member.Addr() == inst.Broadcast })
	hc.mu.Unlock()

	all, err := hc.linkTable.Links(port)
	if err != nil {
		return nil, err
	}
	var inbound []netip.AddrPort
	for _, l := range all {
		if !l.Outbound {
			inbound = append(inbound, l.Remote)
		}
	}
	return hc.linkLog.Check(hc.logFile(inst), inbound)
}
