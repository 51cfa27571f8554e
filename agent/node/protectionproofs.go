package node

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/agent/auditlog"
	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/observe"
	"github.com/cassandra-security-manager/csm/agent/reload"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

const (
	// proofTick is how often the health goroutine checks whether an attempt is due.
	proofTick = 5 * time.Second
	// Each report is a write to the controllers' log. So unchanged results are reported only after proofReportEvery, or after
	// proofReportEach for each member of a large ring.
	proofReportEvery, proofReportEach = 10 * time.Minute, 3 * time.Second
)

// protectionProofs are the attempts on the cluster's protections. They need the agent's login, so the health goroutine makes them.
type protectionProofs struct {
	schedule observe.Schedule
	reported time.Time
	// asked wakes that goroutine.
	asked chan struct{}
	own   auditlog.OwnAttempts

	// facts hold while the same sockets listen. Node.mu guards both.
	facts   *agentv1.ProtectionProofs
	sockets string
}

func (p *protectionProofs) wake() {
	select {
	case p.asked <- struct{}{}:
	default:
	}
}

// proveProtections makes the attempts that are due, on the ports of any node and on the protections of a secured one.
func (n *Node) proveProtections(ctx context.Context) {
	p, required := &n.protections, n.requiredProtections()
	n.mu.Lock()
	inst, up, request, last := n.ownCert, n.up, n.target.GetProtection().GetProve(), p.facts
	pause := max(proofReportEvery, time.Duration(len(n.ring.view.GetMembers()))*proofReportEach)
	if len(required) == 0 || !up {
		p.facts = nil
	}
	n.mu.Unlock()
	canTry := n.o.Examine || n.o.Try != nil
	if !canTry || inst == nil || inst.Product != "" {
		return
	}

	if n.o.Examine {
		n.listListeners(ctx, inst, up, request)
	}
	if len(required) == 0 || !up {
		return
	}

	sockets := observe.Sockets(inst)
	if last == nil || sockets != p.sockets {
		p.schedule, last = observe.Schedule{}, nil
	}
	asked := request != 0 && request != last.GetProve()
	n.tryProtections(ctx, inst, p.schedule.Due(required, n.now(), asked))

	proofs := p.schedule.Proofs(required)
	unchanged := slices.EqualFunc(proofs, last.GetProofs(), func(a, b *agentv1.ProtectionProof) bool {
		return a.Name == b.Name && a.Result == b.Result
	})
	if ctx.Err() != nil || unchanged && !asked && n.o.Clock.Since(p.reported) < pause {
		return
	}

	n.mu.Lock()
	p.facts, p.sockets, p.reported = &agentv1.ProtectionProofs{Prove: request, Proofs: proofs}, sockets, n.o.Clock.Now()
	n.mu.Unlock()
	n.poke()
}

func (n *Node) tryProtections(ctx context.Context, inst *cassandra.Instance, names []string) {
	if len(names) == 0 {
		return
	}

	try := n.o.Try
	if try == nil {
		try = n.newRound(ctx, inst).Try
	}

	for _, name := range names {
		done := n.protections.own.Begin(name, inst.CQLPort().Address, n.o.Clock.Now)
		outcome := try(ctx, name)
		done()
		n.protections.schedule.Record(name, outcome, n.now())
	}
}

func (n *Node) newRound(ctx context.Context, inst *cassandra.Instance) *observe.Round {
	round := &observe.Round{Node: n.observable(inst)}
	if jvm, ok := n.o.Reloader.(reload.RuntimeReader); ok {
		round.ReadRuntime = jvm.Runtime
	}
	if jvm, ok := n.o.Reloader.(reload.Auditor); ok {
		round.ReadAudit = func(ctx context.Context) (cassandra.AuditOptions, error) { return jvm.Audit(ctx, nil, nil) }
	}

	n.mu.Lock()
	round.Examined = n.observed
	n.mu.Unlock()
	if round.Examined.Facts == nil || round.Examined.Sockets != observe.Sockets(inst) {
		n.examined = time.Time{}
		round.Examined = n.examine(ctx, inst)
	}
	return round
}

// proofFacts is never nil, so that the controllers can tell this agent from one that makes no attempts. The caller holds n.mu.
func (n *Node) proofFacts() *agentv1.ProtectionProofs {
	if p := &n.protections; p.facts != nil && n.up && p.sockets == observe.Sockets(n.ownCert) {
		return p.facts
	}
	return &agentv1.ProtectionProofs{}
}
