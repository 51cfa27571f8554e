package node

import (
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// lookWithoutConfig keeps the reports going while cassandra.yaml cannot be read. Cassandra runs on regardless, on the ports
// of the last readable file.
func (n *Node) lookWithoutConfig(ctx context.Context) {
	if last := n.lastInst; last != nil { // only the main loop writes it
		n.presence = n.o.Detect(ctx, last)
		n.mu.Lock()
		n.up = n.presence.Normal()
		n.mu.Unlock()
	}
	n.prepareHello()
}

// factsWithoutConfig reports the unreadable file as a blocker and its settings as unknown. The node keeps its place in the ring.
func (n *Node) factsWithoutConfig() *agentv1.InstanceFacts {
	f := &agentv1.InstanceFacts{ConfigPath: n.o.Instance.Config}
	n.mu.Lock()
	defer n.mu.Unlock()
	if last := n.lastInst; last != nil {
		f = last.Facts(!n.presence.Down())
		f.Internode, f.Client, f.Migration = nil, nil, n.config.migrationFacts()
		f.Ring, f.Health, f.Clients = n.ring.view, n.health.facts, n.health.clients
		last.Identify(f)
		f.Migration.Proofs, f.Migration.Doors = n.proofFacts(), &agentv1.DoorFacts{Listeners: n.config.listenerFacts(last)}
	}
	if e := fault.From(n.instErr); e != nil {
		unreadable := cassandra.Finding{Code: "not-understood", Severity: cassandra.Error, Blocks: true,
			Message: e.Message, Remedy: e.Remedy}
		if e.Reason == cassandra.MovedCode {
			unreadable.Code = e.Reason
		}

		// The earlier findings stay, because nothing shows that they were corrected.
		f.Findings = slices.DeleteFunc(f.Findings, func(x *agentv1.Finding) bool { return x.Code == cassandra.MovedCode })
		f.Findings = append([]*agentv1.Finding{unreadable.Proto()}, f.Findings[:min(len(f.Findings), 99)]...)
	}
	return f
}
