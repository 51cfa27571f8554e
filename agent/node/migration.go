package node

import (
	"cmp"
	"context"
	"net/netip"
	"os"
	"path/filepath"
	"slices"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/linklog"
	"github.com/cassandra-security-manager/csm/agent/links"
	"github.com/cassandra-security-manager/csm/agent/node/decide"
	"github.com/cassandra-security-manager/csm/agent/restart"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// migration is the node's part in a migration. The main loop uses runner, and the health goroutine uses log.
type migration struct {
	runner *restart.Runner
	log    *linklog.Follower
	// library belongs to the main loop.
	library libraryCheck
	// process is Cassandra's as it was first seen, because each reading of its start differs a little.
	process cassandra.Process
}

// startOf returns when Cassandra started, in Unix seconds, or 0.
func (m *migration) startOf(p cassandra.Process) int64 {
	if p.ID != m.process.ID {
		m.process = p
	}
	if m.process.Started.IsZero() {
		return 0
	}
	return m.process.Started.Unix()
}

func (n *Node) openMigration() {
	site := n.o.Instance.RestartSite(n.o.Watched)
	site.Read.Proc = n.o.Proc
	if n.o.Restarter == nil {
		site.ManageYAML, site.Hook = false, ""
	}
	n.migration = migration{log: linklog.New(filepath.Join(n.folder.Dir(), "link-encryption.json")),
		runner: restart.Open(restart.Options{Site: site, Host: n.o.Restarter, Dir: n.folder.Dir(), Logger: n.log, Wake: n.poke,
			HasInstalled: n.hasInstalled, Anchors: n.targetAnchors, Now: n.now})}
}

func (n *Node) targetAnchors() [][]byte {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.target.GetAnchors()
}

func (n *Node) hasInstalled(store string) bool {
	_, err := os.Stat(n.installer.Record(n.site(&cassandra.Store{Name: store})))
	return err == nil
}

// migrate advances the node's step of a migration, if it has one.
func (n *Node) migrate(ctx context.Context, target *agentv1.Target) {
	if target.GetMigration() == nil && n.migration.runner.IsIdle() {
		return
	}
	v := restart.View{Now: n.now(), Target: target.GetMigration(), Informed: target != nil, Held: n.whyHeld(), Required: n.guard.Required,
		Up: n.inst != nil && n.presence.Normal(), Stores: cmp.Or(n.unusableStores(), n.whyNoJMXLoginFile()),
		Isolated: func() string { return n.isolated(ctx) }, PeersDown: func() bool { return n.arePeersDown(ctx, n.inst) }}
	if n.inst != nil {
		v.LogFile = n.logFile(n.inst)
	}
	if n.o.Examine {
		n.mu.Lock()
		v.Checked, v.Check, v.Alone = n.checks.report, n.askSelfCheck, len(n.ring.view.GetMembers()) == 1
		n.mu.Unlock()
	}

	if n.migration.runner.Advance(ctx, v) {
		n.inspect(ctx, true)
		n.poke()
	}
	if v.Held == nil && n.runsWithStep(v.Up) {
		n.removeUnusedPeerStores()
	}
	n.prepareHello()
}

// runsWithStep reports whether Cassandra and its file both have the settings of the last step, so that no earlier store is needed.
func (n *Node) runsWithStep(isUp bool) bool {
	step := n.migration.runner.Step
	switch {
	case step.Phase != agentv1.StepPhase_STEP_PHASE_DONE: // the step may still be undone
		return false
	case !isUp:
		return false
	case n.inst == nil:
		return false
	}
	return nodeconfig.Same(n.inst.Settings(), step.Want)
}

// unusableStores says why Cassandra must not be restarted with the stores that are on disk, or "".
func (n *Node) unusableStores() string {
	for _, s := range n.storesNow() {
		f, a := n.factsOf(s.Name), decide.Next(n.view(s))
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
func (n *Node) isolated(ctx context.Context) string {
	n.mu.Lock()
	hasJustFailed := n.o.Clock.Since(n.ring.failed) < relistAfter
	n.mu.Unlock()
	if !hasJustFailed { // the step asks five times a second, and each failure has started a JVM
		n.listRing(ctx)
	}

	n.mu.Lock()
	view := n.ring.view
	n.mu.Unlock()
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
func (n *Node) checkLinks(ctx context.Context, inst *cassandra.Instance, t *agentv1.MigrationTarget, seq uint64) *agentv1.LinkCheck {
	if t == nil {
		return nil
	}
	c, err := n.judgeLinks(inst)
	if err != nil {
		c = &agentv1.LinkCheck{Unseen: clip.Bytes(err.Error(), 500)}
	}
	c.Look, c.UsesDefaultRole = seq, n.o.Instance.CQL.Username == nodeconfig.DefaultRole
	c.Watches = t.Watch
	if t.Handshake {
		n.dialPeers(ctx, inst, n.peers(ctx, inst), c)
	}
	return c
}

func (n *Node) judgeLinks(inst *cassandra.Instance) (*agentv1.LinkCheck, error) {
	port := links.PortOf(inst)
	n.mu.Lock()
	port.IsShared = slices.ContainsFunc(inst.Peers(n.ring.view, nil), func(p cassandra.Peer) bool { return p.Member.Addr() == inst.Broadcast })
	n.mu.Unlock()

	all, err := n.links.table.Links(port)
	if err != nil {
		return nil, err
	}
	var inbound []netip.AddrPort
	for _, l := range all {
		if !l.Outbound {
			inbound = append(inbound, l.Remote)
		}
	}
	return n.migration.log.Check(n.logFile(inst), inbound)
}
