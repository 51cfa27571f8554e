package node

import (
	"cmp"
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/guard"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/node/nodestatus"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func (n *Node) openGuard() {
	uid := ""
	if id := n.folder.Identity(); id != nil {
		uid = id.UID
	}

	var err error
	if n.guard, err = guard.Open(n.migration.runner, uid, n.o.Instance.RepairYAML); err != nil {
		n.log.Error("cassandra.yaml is not guarded until a controller answers", "error", err)
	}
	n.required = n.guard.Required
}

// requiredProtections returns what the node's cluster must keep. Any goroutine may call it.
func (n *Node) requiredProtections() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.required
}

// acceptProtections passes a target, which may be nil, to the guard.
func (n *Node) acceptProtections(ctx context.Context, target *agentv1.Target) {
	n.mu.Lock()
	revoked := n.revoked
	n.mu.Unlock()

	changed := false
	if revoked {
		n.guard.End()
	} else if target != nil {
		changed = n.guard.Accept(n.folder.Identity().UID, target)
	}

	n.mu.Lock()
	n.required = n.guard.Required
	n.mu.Unlock()
	if changed {
		n.inspect(ctx, true)
		n.healthSoon()
		n.protections.wake() // the target has woken it before these were required
	}
}

// tendConfig does all that may change cassandra.yaml. A migration's step comes before a repair, and both see the same target.
func (n *Node) tendConfig(ctx context.Context) {
	n.mu.Lock()
	target := n.target
	n.mu.Unlock()

	n.acceptProtections(ctx, target)
	n.followFolder(ctx)
	n.migrate(ctx, target)
	n.tidyPod()

	before := n.guard.Facts()
	v := guard.View{Now: n.now(), Held: n.whyHeld(), Listens: !n.presence.Down()}
	v.WrongPassword = slices.ContainsFunc(n.passwords, func(f *agentv1.Finding) bool { return f.Code == "store-password" })
	if len(n.guard.Required) > 0 {
		v.Request = target.GetProtection()
	}
	if n.folder.Copied() {
		v.Held = fault.New(fault.Refused, "copied-state", "the agent's state folder was copied from another machine")
	}
	if n.guard.Advance(ctx, v) {
		n.inspect(ctx, true)
		n.poke()
	}

	hasNewAnswer := v.Held == nil && n.migration.runner.CheckWrite(ctx, v.Now)
	if hasNewAnswer || !proto.Equal(before, n.guard.Facts()) {
		n.prepareHello()
	}
}

// whyHeld says why the agent may change nothing, or returns nil.
func (n *Node) whyHeld() error {
	if why, held := install.Held(n.o.Config.HoldFile); held {
		return fault.New(fault.Refused, "held", "the HOLD file stops all changes: %s", why)
	}
	return cmp.Or(n.inst.WhyMoved(), n.halted())
}

// observeConfig takes a newly read cassandra.yaml, or nil, and returns the configuration in force.
func (n *Node) observeConfig(file *cassandra.Instance) *cassandra.Instance {
	n.migration.runner.Observe(file)
	n.guard.Observe(file)

	read := n.o.Instance.ReadOptions()
	read.Identity, read.JVM = nodestatus.NodeIdentity(n.folder.Identity()), n.instJVM
	return n.guard.InForce(read)
}

func (n *Node) migrationFacts() *agentv1.MigrationFacts {
	f := n.migration.runner.Facts()
	f.Guard = n.guard.Facts()
	f.Doors = n.protectionFacts()
	f.IsSeed = n.inst != nil && n.inst.IsSeed()
	f.CanRelay = !n.o.Instance.CQL.Off
	return f
}
