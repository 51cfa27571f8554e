package node

import (
	"context"
	"slices"
	"time"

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

// protectionProofs are the attempts on the cluster's protections.
type protectionProofs struct {
	schedule observe.Schedule
	reported time.Time
}

// proveProtections makes the attempts that are due, on the ports of any node and on the protections of a secured one.
func (hc *healthChecker) proveProtections(ctx context.Context) {
	p, required := &hc.protections, hc.requiredProtections()
	hc.mu.Lock()
	inst, up, request, last := hc.lastInst, hc.up, hc.target.GetProtection().GetProve(), hc.proved.result
	pause := max(proofReportEvery, time.Duration(len(hc.ring.view.GetMembers()))*proofReportEach)
	if len(required) == 0 || !up {
		hc.proved.result = nil
	}
	hc.mu.Unlock()
	canTry := hc.o.Examine || hc.o.Try != nil
	if !canTry || inst == nil || inst.Product != "" {
		return
	}

	if hc.o.Examine {
		hc.listListeners(ctx, inst, up, request)
	}
	if len(required) == 0 || !up {
		return
	}

	sockets := observe.Sockets(inst)
	if last == nil || sockets != hc.proved.sockets {
		p.schedule, last = observe.Schedule{}, nil
	}
	asked := request != 0 && request != last.GetProve()
	hc.tryProtections(ctx, inst, p.schedule.Due(required, hc.now(), asked))

	proofs := p.schedule.Proofs(required)
	unchanged := slices.EqualFunc(proofs, last.GetProofs(), func(a, b *agentv1.ProtectionProof) bool {
		return a.Name == b.Name && a.Result == b.Result
	})
	if ctx.Err() != nil || unchanged && !asked && hc.o.Clock.Since(p.reported) < pause {
		return
	}

	hc.mu.Lock()
	hc.proved.result, hc.proved.sockets, p.reported = &agentv1.ProtectionProofs{Prove: request, Proofs: proofs}, sockets, hc.o.Clock.Now()
	hc.mu.Unlock()
	hc.poke()
}

func (hc *healthChecker) tryProtections(ctx context.Context, inst *cassandra.Instance, names []string) {
	if len(names) == 0 {
		return
	}

	try := hc.o.Try
	if try == nil {
		try = hc.newRound(ctx, inst).Try
	}

	for _, name := range names {
		done := hc.ownAttempts.Begin(name, inst.CQLPort().Address, hc.o.Clock.Now)
		outcome := try(ctx, name)
		done()
		hc.protections.schedule.Record(name, outcome, hc.now())
	}
}

func (hc *healthChecker) newRound(ctx context.Context, inst *cassandra.Instance) *observe.Round {
	round := &observe.Round{Node: hc.observable(inst)}
	if jvm, ok := hc.o.Reloader.(reload.RuntimeReader); ok {
		round.ReadRuntime = jvm.Runtime
	}
	if jvm, ok := hc.o.Reloader.(reload.Auditor); ok {
		round.ReadAudit = func(ctx context.Context) (cassandra.AuditOptions, error) { return jvm.Audit(ctx, nil, nil) }
	}

	hc.mu.Lock()
	round.Examined = hc.observed
	hc.mu.Unlock()
	if round.Examined.Facts == nil || round.Examined.Sockets != observe.Sockets(inst) {
		hc.examined = time.Time{}
		round.Examined = hc.examine(ctx, inst)
	}
	return round
}

// proofFacts is never nil, so that the controllers can tell this agent from one that makes no attempts. The caller holds mu.
func (n *Node) proofFacts() *agentv1.ProtectionProofs {
	if p := n.proved; p.result != nil && n.up && p.sockets == observe.Sockets(n.lastInst) {
		return p.result
	}
	return &agentv1.ProtectionProofs{}
}
