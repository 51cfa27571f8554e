package securing

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// This file spares a large ring: all agents answer once in each pass and then watch, and each restart asks only a few.

const (
	// maxWholeRing is the largest ring that is asked whole before each restart. The witnesses would be most of it.
	maxWholeRing = 10
	// neighbours is how many nodes are asked beside those that read a member's ranges.
	neighbours = 2
	// maxObjectors is how many nodes with a complaint one request asks again.
	maxObjectors = 8
	// A whole ring is asked at most once in intervalPerNode for each of its nodes. maxInterval stays below maxListingGap.
	intervalPerNode, maxInterval = 240 * time.Millisecond, 4 * time.Minute
)

func (r *run) asksWitnesses() bool { return len(r.members) > maxWholeRing }

// healthInterval is the longest pause between two requests to the whole ring.
func (f facts) healthInterval() time.Duration {
	return min(max(time.Duration(len(f.nodes))*intervalPerNode, ring.HealthRequestInterval), maxInterval)
}

func (r *run) stopWatching() { r.Watching, r.WitnessSeq, r.WitnessAsked = false, 0, 0 }

// needsNoNewLists reports whether the agents keep their lists of clients current, or no node can restart anyway.
func (r *run) needsNoNewLists(f facts) bool {
	if f.isOutsideWindow() {
		return true
	}
	return r.isWatched(f) && !slices.ContainsFunc(r.members, f.ignoresWatch)
}

// isWatched reports whether all agents have begun to watch.
func (r *run) isWatched(f facts) bool { return r.Watching && f.allAnswered(r.HealthSeq) }

// ignoresWatch reports whether a member's agent has not said that it watches, as after its own restart.
func (f facts) ignoresWatch(m *member) bool {
	n := f.node(m.node)
	return n.Connected && !n.Migration.GetLinks().GetWatches()
}

// noteRestart ends the validity of the answers that came before a member's restart.
func (r *run) noteRestart(f facts, restarted *member) {
	if !r.Watching {
		r.requestHealth(f)
		return
	}

	if r.hasWidened(f) { // the whole ring is asked before the next rack
		return
	}

	if r.WitnessSeq != 0 {
		for _, m := range r.members {
			m.Recent = false
		}
	}
	restarted.Recent, r.WitnessSeq, r.WitnessAsked = true, 0, 0
}

// witnessReasons replaces the health check of a whole large ring, which would cost its size squared in log entries. It needs new
// answers of the witnesses, and no objection in any other answer since the whole ring was asked. Those older answers stay valid,
// because each agent repeats its check and reports a repair or a failed read unasked.
func (s step) witnessReasons() []Reason {
	if !s.isWatched(s.facts) || !s.hasAskedWitnesses() {
		return []Reason{checkingReason}
	}

	seqs := []uint64{s.HealthSeq, s.WitnessSeq}
	if s.continuesRack(s.facts, s.subjects) {
		seqs = seqs[:1]
	}

	out := s.holdsSince(seqs...)
	if len(out) == 0 && !s.witnessesAnswered(s.facts) {
		return []Reason{checkingReason}
	}
	return out
}

// hasAskedWitnesses reports whether a recent request to witnesses has included the subjects. Within a rack, any recent one serves.
func (s step) hasAskedWitnesses() bool {
	if s.now.Sub(time.UnixMilli(s.WitnessAsked)) >= healthValidFor {
		return false
	}

	isLeftOut := func(m *member) bool { return m.HealthSeq != s.WitnessSeq }
	return s.continuesRack(s.facts, s.subjects) || !slices.ContainsFunc(s.subjects, isLeftOut)
}

func (r *run) witnessesAnswered(f facts) bool {
	return !slices.ContainsFunc(r.members, func(m *member) bool {
		n := f.node(m.node)
		canAnswer := m.HealthSeq == r.WitnessSeq && n.Connected
		return canAnswer && n.Migration.GetLinks().GetLook() < m.HealthSeq
	})
}

// refreshForRestart is refreshHealth while a pass waits for its next restart.
func (s step) refreshForRestart(reasons []Reason) []Reason {
	r, f := s.run, s.facts

	switch {
	case f.isOutsideWindow():
		r.stopWatching()
		r.Asleep = s.awaitsOnlyWindow(reasons)
	case !r.asksWitnesses():
		r.refreshHealth(f, reasons)
	case !r.Watching:
		r.Watching = true
		r.requestHealth(f)
	case !f.allAnswered(r.HealthSeq):
		r.refreshHealth(f, reasons)
	case slices.ContainsFunc(reasons, s.isOldOutage) && f.now.Sub(time.UnixMilli(r.Asked)) >= f.healthInterval():
		r.requestHealth(f)
	case !s.hasAskedWitnesses(), r.isRequestDue(f, s.unwatched(reasons), r.WitnessAsked, ring.HealthRequestInterval, r.witnessesAnswered(f)):
		s.askWitnesses()
	}
	return reasons
}

// awaitsOnlyWindow reports whether nothing can happen before the next window.
func (s step) awaitsOnlyWindow(reasons []Reason) bool {
	if len(reasons) != 1 || !isWindow(reasons[0]) {
		return false
	}
	if s.hasPermit() { // a restart from the last window may still end
		return false
	}

	isByHand := func(m *member) bool { return !s.node(m.node).Migration.GetHook() }
	return !slices.ContainsFunc(s.subjects, isByHand)
}

// unwatched leaves out the waits whose end the agents report unasked.
func (s step) unwatched(reasons []Reason) []Reason {
	return slices.DeleteFunc(slices.Clone(reasons), func(x Reason) bool { return isRepairWait(x) || isHintWait(x) })
}

// isOldOutage reports whether a reason is about a node that runs again after an outage. The whole ring may still list it as down.
func (s step) isOldOutage(x Reason) bool {
	if x.Code != memberDown || !s.isMissing(x.Node) {
		return false
	}
	return isServing(s.node(x.Node)) && !s.hasJustRestarted(s.facts, x.Node)
}

// askWitnesses asks the next and the last members to restart, their witnesses, the nodes that object, and those that do not watch.
func (s step) askWitnesses() {
	r, f, next := s.run, s.facts, s.subjects
	r.WitnessSeq, r.WitnessAsked = f.index, f.now.UnixMilli()
	if r.continuesRack(f, next) {
		next = next[:1]
	}

	subjects := map[string]bool{}
	asked := f.health.Objectors(r.HealthSeq, maxObjectors, s.excused)
	for i, m := range r.members {
		if m.Recent || slices.Contains(next, m) {
			subjects[m.node] = true
			asked = append(asked, r.withNeighbours(f, i)...)
		}
		if f.ignoresWatch(m) {
			asked = append(asked, m.node)
		}
	}

	for _, m := range f.health.Members {
		for _, w := range m.Witnesses {
			if subjects[m.Node] && w.Probe != nil {
				asked = append(asked, w.Node)
			}
		}
	}

	for _, node := range asked {
		if m := r.member(node); m != nil {
			m.HealthSeq = r.WitnessSeq
		}
	}
}

// withNeighbours returns a member and the next ones that can answer.
func (r *run) withNeighbours(f facts, at int) []string {
	nodes := []string{r.members[at].node}
	for i := 1; i < len(r.members) && len(nodes) <= neighbours; i++ {
		if n := f.node(r.members[(at+i)%len(r.members)].node); isServing(n) {
			nodes = append(nodes, n.Node)
		}
	}
	return nodes
}

// awaitRestarts spares the leader a decision each second while the nodes of a large ring restart. Anything else that happens
// meanwhile is judged before the next restart.
func (r *run) awaitRestarts(f facts) {
	if !r.asksWitnesses() {
		return
	}
	for _, m := range r.restartingMembers(f) {
		r.Awaited, r.AwaitedUntil = append(r.Awaited, m.node), max(r.AwaitedUntil, m.Until)
	}
}

// isIdle reports whether a run without its members has nothing to decide.
func (r *run) isIdle(ctx context.Context, q state.Querier, now time.Time) (bool, error) {
	if r.Asleep {
		return !rollout.IsInWindow(r.Spec.Windows, now), nil
	}
	if len(r.Awaited) == 0 {
		return false, nil
	}

	nodes, err := storeupdate.NodeStatuses(ctx, q, r.Spec.Cluster, now)
	if err != nil {
		return false, fmt.Errorf("read the nodes of %s: %w", r.Spec.Cluster, err)
	}

	return !slices.ContainsFunc(r.Awaited, func(node string) bool { return r.hasNews(storeupdate.StatusOf(nodes, node), now) }), nil
}

// hasNews reports whether an awaited node needs a decision. n is nil if it is removed.
func (r *run) hasNews(n *storeupdate.NodeStatus, now time.Time) bool {
	if n == nil || !n.Connected {
		return true
	}
	if n.Migration.GetPhase() == agentv1.StepPhase_STEP_PHASE_READY {
		return now.UnixMilli() >= r.AwaitedUntil
	}
	return n.Migration.GetPhase() != agentv1.StepPhase_STEP_PHASE_RESTARTING
}
