package securing

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
)

// followMembership drops nodes that were removed and adds those that have joined. A new node gets the Origin of the
// first member, so that it ends with the ring's settings both forwards and after a rollback.
func (r *run) followMembership(f facts) {
	var members []*member
	for i := range f.nodes {
		n := &f.nodes[i]
		m := r.member(n.Node)
		if m == nil && len(r.members) > 0 {
			m = &member{node: n.Node, Origin: r.members[0].Origin, Done: r.Spec.Goal == Restart}
		}
		if m != nil {
			members = append(members, m)
		}
	}
	r.members = members
}

// followSize derives again what depends on the size of the ring. It waits while a node restarts, or a replacement has no agent yet.
func (r *run) followSize(f facts) {
	if len(f.withoutAgent) > 0 || len(r.restartReasons(f)) > 0 {
		return
	}

	if r.Secure != nil && r.Secure.Alone && len(r.members) > 1 {
		r.Secure.Alone = false
		if level := min(r.Level, max(r.highestLevel(f, runningSettings), nodeconfig.Accept)); !r.Turning {
			r.beginPass(f, level) // the ring now needs the pass that one node left out
		}
	}

	if !r.Back {
		r.placeStages(f)
	}
	for _, m := range r.members {
		m.KeepsQuorum = m.KeepsQuorum || f.canSpare(m)
	}
}

// placeStages gives each stage that concerns only some members to those that have come to need it.
func (r *run) placeStages(f facts) {
	for i := range stages {
		x := &stages[i]
		if x.concerns == nil || !r.has(x) {
			continue
		}

		for _, m := range r.members {
			if from := x.concerns(r, f, m); from != 0 && *x.from(m) == 0 {
				*x.from(m) = from
				if from <= r.Level { // it must restart once more
					m.Done, m.Step = false, 0
				}
			}
		}
	}
}

// canSpare reports whether enough nodes run in a member's data centre for a quorum without it.
func (f facts) canSpare(m *member) bool {
	return topology.SparesOne(f.datacenterSizes[m.node] - f.stopped[f.node(m.node).Datacenter])
}

// hasLostQuorum is false while the ring is unsettled, because a node that is down may come back.
func (f facts) hasLostQuorum(m *member) bool {
	unsettles := func(x Reason) bool {
		return !f.isMissing(x.Node) || f.rackOf(x.Node).datacenter == f.rackOf(m.node).datacenter
	}
	if !m.KeepsQuorum || f.canSpare(m) {
		return false
	}
	return len(f.withoutAgent) == 0 && !slices.ContainsFunc(f.rolloutGates, unsettles)
}

// acceptOutages reports whether the run or a member had to give up its promise of a quorum.
func (r *run) acceptOutages(f facts) (accepted bool) {
	accepted = r.giveUpPromise(f)
	for _, m := range r.members {
		if f.hasLostQuorum(m) {
			m.KeepsQuorum, accepted = false, true
		}
	}
	return accepted
}

// highestLevel returns the highest level that a node has reached by one of these settings. Nodes are ahead of the run after the
// restore of a backup, or if an operator went on by hand after an abort.
func (r *run) highestLevel(f facts, kinds ...func(*storeupdate.NodeStatus) *settings) (highest int) {
	levels := []int{0, nodeconfig.Accept, nodeconfig.Encrypt, nodeconfig.Require, nodeconfig.Logins}[:r.Spec.lastPass()+1]

	for _, m := range r.members {
		for _, settingsOf := range kinds {
			s := settingsOf(f.node(m.node))
			highest = max(highest, slices.IndexFunc(levels, func(level int) bool { return nodeconfig.Same(s, r.settingsAt(m, level)) }))
		}
	}
	return highest
}

// noteGrowth ends the mark Alone at the start of a rollback, even while followSize waits.
func (r *run) noteGrowth() {
	if r.Secure != nil && len(r.members) > 1 {
		r.Secure.Alone = false
	}
}
