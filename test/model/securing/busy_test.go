//go:build unix

package securing

import (
	"fmt"
	"slices"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// This file has what makes a ring busy: repairs, hints and nodes that stay down.

const (
	// hintsTake is how long the peers need to deliver their hints to a node that is back.
	hintsTake = 20 * time.Second
	// longestWait is what the plan names for repairs and for hints.
	longestWait = 10 * time.Minute
	outageTakes = time.Hour
)

// A repair is a segment that its first member coordinates. A restart of any member ends it.
type repair struct {
	members []*host
	// ends is zero if it never does.
	ends time.Time
}

func (w *world) endRepairs(isOver func(repair) bool) {
	w.repairs = slices.DeleteFunc(w.repairs, isOver)
}

func (w *world) isRepairing(h *host) bool {
	return slices.ContainsFunc(w.repairs, func(r repair) bool { return slices.Contains(r.members, h) })
}

// worksOf returns the repairs that a node coordinates.
func (w *world) worksOf(h *host) (works []*agentv1.Work) {
	for _, r := range w.repairs {
		if r.members[0] != h {
			continue
		}

		work := &agentv1.Work{Kind: "repair"}
		for _, m := range r.members {
			work.Participants = append(work.Participants, m.addressBytes())
		}
		works = append(works, work)
	}
	return works
}

// repairEverywhere starts repairs that only a restart ends.
func (w *world) repairEverywhere() {
	if w.repairsSince.IsZero() {
		w.repairsSince = w.now()
	}
	for _, h := range w.runningHosts() {
		w.repairs = append(w.repairs, repair{members: []*host{h}})
	}
}

// hintsOf returns the hosts for which a node keeps hints. The application writes through each.
func (w *world) hintsOf(h *host) *agentv1.Hints {
	hints := &agentv1.Hints{}
	for _, other := range w.hinted {
		if other != h && len(hints.HostIds) < 16 {
			hints.HostIds = append(hints.HostIds, other.hostID())
		}
	}
	return hints
}

func (w *world) deliverHints() {
	w.hinted = slices.DeleteFunc(w.hinted, func(h *host) bool {
		return h.hasLeft || h.running != nil && !w.keepsHints && w.now().Sub(h.process.Started) > hintsTake
	})
}

// stopForLong stops the last node that runs, for longer than any time limit. Its agent may go with it, as when a host is switched off.
func (w *world) stopForLong(withAgent bool) {
	running := w.runningHosts()
	if len(running) == 0 || w.inPods {
		return
	}

	h := running[len(running)-1]
	w.keepDown(h)
	if !withAgent || h.agent.runner == nil {
		return
	}

	w.killAgent(h)
	w.after(outageTakes+time.Minute, func() {
		if h.agent.runner == nil && !h.isLost {
			w.startAgent(h)
		}
	})
}

func (w *world) keepDown(h *host) {
	w.stop(h)
	h.isKeptDown = true

	w.after(outageTakes, func() {
		if h.isKeptDown = false; h.running == nil && h.startIn == 0 {
			h.startIn = 1
		}
	})
}

// whyNotBeside says why a node must not restart while another is down, apart from the replicas of the data. Otherwise it returns "".
func (w *world) whyNotBeside(h, down *host) string {
	switch {
	case down.restart == nil || down.isBroken:
		return ""
	case !w.operator.spec.ByRack || down.datacenter != h.datacenter || down.rack != h.rack:
		return "both restart for CSM"
	case !w.isReplicated && (h.running.HasLogins() || down.restart.before.HasLogins()):
		return "system_auth has one replica"
	}

	isSeedUp := func(x *host) bool { return x != h && x.running != nil && slices.Contains(w.seeds, x.name) }
	isSeed := func(x *host) bool { return slices.Contains(w.seeds, x.name) }
	if peers := w.membersOf(h.datacenter); slices.ContainsFunc(peers, isSeed) && !slices.ContainsFunc(peers, isSeedUp) {
		return "no seed stays up"
	}
	return ""
}

// whyTooEarly says which wait of the plan a restart has cut short, or returns "".
func (w *world) whyTooEarly(h *host) string {
	const slack = time.Minute

	isKnown := h.agent.repairKnownSince != 0 && h.agent.repairKnownSince < h.agent.permitted
	if isKnown && w.isRepairing(h) && w.now().Sub(w.repairsSince) < longestWait-slack {
		return "its repair"
	}

	last := w.lastRestarted
	changesRack := last != nil && last.running != nil && (last.rack != h.rack || last.datacenter != h.datacenter)
	if !changesRack || !w.operator.spec.ByRack || w.status.Goal != w.operator.spec.Goal {
		return ""
	}

	hasHints := slices.Contains(w.hinted, last) && last.downSince <= w.lastRestartTurn
	if hasHints && w.now().Sub(last.process.Started) < longestWait-slack {
		return fmt.Sprint("the hints of ", last.name)
	}
	return ""
}
