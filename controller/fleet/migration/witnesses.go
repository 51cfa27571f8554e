package migration

import (
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/ring"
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

func (r *run) asksWitnesses(f facts) bool { return f.sparesRing && len(r.members) > maxWholeRing }

// healthInterval is the longest pause between two requests to the whole ring.
func (f facts) healthInterval() time.Duration {
	if !f.sparesRing {
		return ring.HealthRequestInterval
	}
	return min(max(time.Duration(len(f.nodes))*intervalPerNode, ring.HealthRequestInterval), maxInterval)
}

func (r *run) stopWatching() { r.Watching, r.WitnessLook, r.WitnessAsked = false, 0, 0 }

// needsNoNewLists reports whether the agents keep their lists of clients current, or no node can restart anyway.
func (r *run) needsNoNewLists(f facts) bool {
	watchesAll := r.Watching && f.allAnswered(r.Look) && !slices.ContainsFunc(r.members, f.ignoresWatch)
	return watchesAll || f.isOutsideWindow()
}

// ignoresWatch reports whether a member's agent is too old to watch.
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

	if r.WitnessLook != 0 {
		for _, m := range r.members {
			m.Recent = false
		}
	}
	restarted.Recent, r.WitnessLook, r.WitnessAsked = true, 0, 0
}

// witnessReasons needs new answers of the witnesses, and no objection in any other answer since the whole ring was asked.
func (r *run) witnessReasons(f facts, next []*member) []Reason {
	if !r.Watching || !f.allAnswered(r.Look) || !r.coversRestart(f, next) {
		return []Reason{checkingReason}
	}

	out := holdsSince(f, next, r.Look, r.WitnessLook)
	if len(out) == 0 && !r.witnessesAnswered(f) {
		return []Reason{checkingReason}
	}
	return out
}

// coversRestart reports whether a recent request to witnesses has included these members.
func (r *run) coversRestart(f facts, next []*member) bool {
	isRecent := r.WitnessLook != 0 && f.now.Sub(time.UnixMilli(r.WitnessAsked)) < healthValidFor
	return isRecent && !slices.ContainsFunc(next, func(m *member) bool { return m.Look != r.WitnessLook })
}

func (r *run) witnessesAnswered(f facts) bool {
	return !slices.ContainsFunc(r.members, func(m *member) bool {
		n := f.node(m.node)
		return m.Look == r.WitnessLook && n.Connected && n.Migration.GetLinks().GetLook() < m.Look
	})
}

// refreshForRestart is refreshHealth while a pass waits for its next restart.
func (r *run) refreshForRestart(f facts, next []*member, reasons []Reason) []Reason {
	switch {
	case slices.ContainsFunc(r.members, func(m *member) bool { return m.Until != 0 }):
	case f.isOutsideWindow():
		r.stopWatching()
		isByHand := slices.ContainsFunc(next, func(m *member) bool { return !f.node(m.node).Migration.GetHook() })
		r.Asleep = len(reasons) == 1 && isWindow(reasons[0]) && !isByHand
	case !r.asksWitnesses(f):
		r.refreshHealth(f, reasons)
	case !r.Watching:
		r.Watching = true
		r.requestHealth(f)
	case !f.allAnswered(r.Look):
		r.refreshHealth(f, reasons)
	case !r.coversRestart(f, next), r.isRequestDue(f, reasons, r.WitnessAsked, ring.HealthRequestInterval, r.witnessesAnswered(f)):
		r.askWitnesses(f, next)
	}
	return reasons
}

// askWitnesses asks the next and the last members to restart, their witnesses, the nodes that object, and those that do not watch.
func (r *run) askWitnesses(f facts, next []*member) {
	r.WitnessLook, r.WitnessAsked = f.index, f.now.UnixMilli()

	subjects := map[string]bool{}
	asked := f.health.Objectors(r.Look, maxObjectors)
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
			m.Look = r.WitnessLook
		}
	}
}

// withNeighbours returns a member and the next ones that can answer.
func (r *run) withNeighbours(f facts, at int) []string {
	nodes := []string{r.members[at].node}
	for i := 1; i < len(r.members) && len(nodes) <= neighbours; i++ {
		if n := f.node(r.members[(at+i)%len(r.members)].node); n.Connected && n.Running {
			nodes = append(nodes, n.Node)
		}
	}
	return nodes
}
