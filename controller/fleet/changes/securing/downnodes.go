package securing

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// A node that is down holds only the restarts that would cost a quorum. Its agent prepares it, so that it starts like the others.

// The codes of the rollouts' gates that say that a node may not serve its replicas.
const (
	memberDown = "member-down"
	agentAway  = "agent-away"
)

// noteMissing fills f.missing from the rollouts' gates. It leaves out pods, because Kubernetes stops at one that is not ready.
func (f *facts) noteMissing() {
	f.missing = map[string]string{}
	for _, x := range f.rolloutGates {
		isOutage, isHost := x.Code == memberDown || x.Code == agentAway, f.node(x.Node) != nil && !f.isPod(x.Node)
		if isOutage && isHost {
			f.missing[x.Node] = x.Code
		}
	}
}

// isMissing reports whether a node may not serve its replicas: it is stopped, a peer sees it down, or its agent is away.
func (f facts) isMissing(node string) bool { return f.missing[node] != "" }

// isDown reports whether a node is down, and its agent does not contradict that.
func (f facts) isDown(node string) bool {
	return f.missing[node] == memberDown && !isServing(f.node(node))
}

func isServing(n *storeupdate.NodeStatus) bool { return n.Connected && n.Running }

// hasJustRestarted reports whether a node runs after the latest restarts. If a peer sees it down, its new settings may be the cause.
func (r *run) hasJustRestarted(f facts, node string) bool {
	m := r.member(node)
	if m == nil || r.Last == "" {
		return false
	}
	if !isServing(f.node(node)) {
		return false
	}
	if node == r.Last {
		return true
	}

	isRackmate := r.Spec.ByRack && f.shareRack(node, r.Last)
	return isRackmate && m.Done
}

// blockersOf returns the missing nodes beside which a restart would cost more than the plan has named.
func (r *run) blockersOf(f facts, node string) map[string]bool {
	if len(f.missing) == 0 {
		return nil
	}

	restart := ring.Restart{Nodes: []ring.Placement{f.node(node).Placed()}, UsesLogins: r.usesLogins(f, r.Level), AreRacksSafe: r.areRacksSafe(f)}
	var missing []ring.Placement
	for i := range f.nodes {
		n := &f.nodes[i]
		if f.isMissing(n.Node) {
			missing = append(missing, n.Placed())
		}

		if f.shareRack(n.Node, node) && r.goesByRack(f) { // it may join the restart
			restart.Nodes = append(restart.Nodes, n.Placed())
		}
	}
	return f.topology.Blockers(restart, missing)
}

// isHeldByMissing reports whether a node cannot restart until another is back.
func (r *run) isHeldByMissing(f facts, node string) bool {
	blockers := r.blockersOf(f, node)
	for missing := range f.missing {
		if !r.hasJustRestarted(f, missing) && blockers[missing] {
			return true
		}
	}
	return false
}

// excusedFor returns the nodes that need not be up for a restart of these members, which are of one rack. They are the missing nodes
// beside which the restart costs no more than alone, and the rest of a rack that is restarting.
//
// Outside its rack's turn, a node that peers see down after its own restart is not excused. Its new settings may be the cause, and
// would then cut off each further node too.
func (r *run) excusedFor(f facts, next []*member) map[string]bool {
	excused, blockers := map[string]bool{}, r.blockersOf(f, next[0].node)
	for node := range f.missing {
		if !r.hasJustRestarted(f, node) && !blockers[node] {
			excused[node] = true
		}
	}

	if r.continuesRack(f, next) {
		for _, m := range r.members {
			if f.shareRack(m.node, r.Last) {
				excused[m.node] = true
			}
		}
	}

	for _, m := range next {
		delete(excused, m.node)
	}
	return excused
}

// postponeHeld moves the members that must wait for a missing node to the end, and the missing ones behind them.
func (r *run) postponeHeld(f facts, order []*member) []*member {
	if len(f.missing) == 0 {
		return order
	}

	// The nodes of a rack cost the same, unless they own no token.
	type kind struct {
		rack
		isCoordinator bool
	}

	var free, held, missing []*member
	isHeld := map[kind]bool{}
	for _, m := range order {
		at := kind{f.rackOf(m.node), f.ownsNoToken(m.node)}
		if _, isJudged := isHeld[at]; !isJudged && !f.isMissing(m.node) {
			isHeld[at] = r.isHeldByMissing(f, m.node)
		}

		switch {
		case f.isMissing(m.node):
			missing = append(missing, m)
		case isHeld[at]:
			held = append(held, m)
		default:
			free = append(free, m)
		}
	}
	return slices.Concat(free, held, missing)
}

// mayPrepareDown reports whether a member is down, and may start with the settings of this pass. It cannot be a canary.
func (s step) mayPrepareDown(m *member) bool {
	if !s.isDown(m.node) {
		return false
	}

	edit := s.stepOf(s.facts, beforeEdit, []*member{m})
	lacksCanary := edit.watch != nil && !edit.watch.hasCanary
	if edit.addsLogins() && lacksCanary {
		return false
	}
	return len(edit.judge()) == 0
}

// mayLeaveBehind reports whether the next pass may begin although some members are down. Each must have the file and the stores
// of this pass, because a node that is two passes behind cannot link.
func (r *run) mayLeaveBehind(f facts) bool {
	isBehind := func(m *member) bool {
		n := f.node(m.node)
		isPrepared := phaseOf(m, n) == agentv1.StepPhase_STEP_PHASE_READY && nodeconfig.Same(fileSettings(n), r.settingsAt(m, r.Level))
		startsRight := f.isDown(m.node) && isPrepared
		return !m.Done && !startsRight
	}
	if slices.ContainsFunc(r.members, isBehind) {
		return false
	}
	if r.countRestarted() == 0 { // no node has tried these settings
		return false
	}
	if r.lacksRoles() { // their repair needs each node
		return false
	}

	next, more := r.nextLevel()
	return more && !r.stepTo(f, next).needsHandshakes()
}

// downReasons names the nodes that are down, for a step that needs each node.
func (f facts) downReasons(purpose cause.Code) (out []Reason) {
	for i := range f.nodes {
		if n := &f.nodes[i]; f.isDown(n.Node) {
			x := unfitReasons(n)[0]
			x.Cause.Case = purpose
			out = append(out, x)
		}
	}
	return out
}

// hasStandIn reports whether a node is down while another shows the clients of its data centre. None stands in for the only canary.
func (s step) hasStandIn(node string) bool {
	if s.missing[node] != memberDown {
		return false
	}

	isCanary := func(m *member) bool { return s.addsLogins() && m.Done }
	down := s.member(node)
	return slices.ContainsFunc(s.members, func(m *member) bool {
		isPeer := s.node(m.node).Datacenter == s.node(node).Datacenter && !s.isMissing(m.node)
		showsAsMuch := isCanary(m) || !isCanary(down)
		return isPeer && showsAsMuch
	})
}
