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

func (ck *configKeeper) openGuard() {
	uid := ""
	if id := ck.folder.Identity(); id != nil {
		uid = id.UID
	}

	var err error
	if ck.guard, err = guard.Open(ck.runner, uid, ck.o.Instance.RepairYAML); err != nil {
		ck.log.Error("cassandra.yaml is not guarded until a controller answers", "error", err)
	}
	ck.required = ck.guard.Required
}

// acceptProtections passes a target, which may be nil, to the guard.
func (n *Node) acceptProtections(ctx context.Context, target *agentv1.Target) {
	n.mu.Lock()
	revoked := n.revoked
	n.mu.Unlock()

	changed := false
	if revoked {
		n.config.guard.End()
	} else if target != nil {
		changed = n.config.guard.Accept(n.folder.Identity().UID, target)
	}

	n.mu.Lock()
	n.required = n.config.guard.Required
	n.mu.Unlock()
	if changed {
		n.inspect(ctx, true)
		n.healthAsked.send()
		n.proofsAsked.send() // the target has woken it before these were required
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
	n.config.tidyPod()

	before := n.config.guard.Facts()
	v := guard.View{Now: n.now(), Held: n.whyHeld(), Listens: !n.presence.Down()}
	v.WrongPassword = slices.ContainsFunc(n.passwords, func(f *agentv1.Finding) bool { return f.Code == "store-password" })
	if len(n.config.guard.Required) > 0 {
		v.Request = target.GetProtection()
	}
	if n.folder.Copied() {
		v.Held = fault.New(fault.Refused, "copied-state", "the agent's state folder was copied from another machine")
	}
	if n.config.guard.Advance(ctx, v) {
		n.inspect(ctx, true)
		n.poke()
	}

	hasNewAnswer := v.Held == nil && n.config.runner.CheckWrite(ctx, v.Now)
	if hasNewAnswer || !proto.Equal(before, n.config.guard.Facts()) {
		n.prepareHello()
	}
}

// whyHeld says why the agent may change nothing, or returns nil.
func (in *instance) whyHeld() error {
	if why, held := install.Held(in.o.Config.HoldFile); held {
		return fault.New(fault.Refused, "held", "the HOLD file stops all changes: %s", why)
	}
	return cmp.Or(in.inst.WhyMoved(), in.halted())
}

// observeConfig takes a newly read cassandra.yaml, or nil, and returns the configuration in force.
func (ck *configKeeper) observeConfig(file *cassandra.Instance) *cassandra.Instance {
	ck.runner.Observe(file)
	ck.guard.Observe(file)

	read := ck.o.Instance.ReadOptions()
	read.Identity, read.JVM = nodestatus.NodeIdentity(ck.folder.Identity()), ck.instJVM
	return ck.guard.InForce(read)
}

func (ck *configKeeper) migrationFacts() *agentv1.MigrationFacts {
	f := ck.runner.Facts()
	f.Guard = ck.guard.Facts()
	f.Doors = ck.protectionFacts()
	f.IsSeed = ck.inst != nil && ck.inst.IsSeed()
	f.CanRelay = !ck.o.Instance.CQL.Off
	return f
}
