package securing

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// markWeakened gives each weakened member the required protections as its origin, and a step that takes it there.
// A ring in which no node requires TLS any more must go through the ordinary passes, or it would split.
func (r *run) markWeakened(f facts) {
	if f.requires(nodeconfig.InternodeTLS) && f.ringLacks(refusesPlaintext) {
		return
	}

	if f.ringLacks(trustsOnlyPeers) { // the same holds for the peer CA
		f.required = slices.DeleteFunc(slices.Clone(f.required), func(name string) bool { return name == nodeconfig.NodesOnly })
		f.model.Internode.Peers = nodeconfig.NoPeerCA
	}

	for _, m := range r.members {
		file := fileSettings(f.node(m.node))
		if file == nil {
			continue
		}

		running, required := cmp.Or(runningSettings(f.node(m.node)), file), f.requiredOf(m.node)
		switch {
		case len(file.Lacks(required)) > 0:
			m.Origin, m.Done = f.inheritAuthReads(m.node, running.Raised(required, f.model)), false
		case len(running.Lacks(required)) > 0: // the file was repaired too late
			m.Done = false
		}
		m.Weakened = !m.Done
	}
}

// ringLacks reports whether no node of a ring with links is known to have a property.
func (f facts) ringLacks(property func(nodeconfig.Internode) bool) bool {
	return len(f.nodes) > 1 && !f.someNodeHas(property)
}

func (f facts) someNodeHas(property func(nodeconfig.Internode) bool) bool {
	return slices.ContainsFunc(f.nodes, func(n storeupdate.NodeStatus) bool { return linkSettings(&n) != nil && property(*linkSettings(&n)) })
}

// needsPasses reports whether the whole ring has lost a protection of its links, so that markWeakened does not restore it.
func (f facts) needsPasses() bool {
	if f.requires(nodeconfig.InternodeTLS) && f.ringLacks(refusesPlaintext) {
		return true
	}
	return f.requires(nodeconfig.NodesOnly) && f.ringLacks(trustsOnlyPeers)
}

func trustsOnlyPeers(s nodeconfig.Internode) bool { return s.Peers == nodeconfig.OnlyPeerCA }

// firstPass is 0 if the run restores weakened nodes.
func (r *run) firstPass() int {
	if !r.Back && slices.ContainsFunc(r.members, func(m *member) bool { return m.Weakened }) {
		return 0
	}
	return 1
}

// planRestoring completes a weakened member's part in pass 0.
func planRestoring(p PlannedNode, m *member, n *storeupdate.NodeStatus) PlannedNode {
	if file := fileSettings(n); file != nil {
		p.Changes = nodeconfig.Differences(*file, m.Origin)
	}
	if running := runningSettings(n); running != nil {
		p.Loads = nodeconfig.Differences(*running, m.Origin)
		p.NoRestart = nodeconfig.Same(running, &m.Origin)
	}
	return p
}

// isCutOff reports whether a weakened member has lost its ring by its settings. The ring stays unhealthy until it restarts.
func (r *run) isCutOff(f facts, m *member) bool {
	if !m.Weakened || m.Done {
		return false
	}
	if r.Level != 0 || r.Back { // only pass 0 mends it
		return false
	}

	own := linkSettings(f.node(m.node))
	if own == nil {
		return false
	}

	isRefused := own.Mode != "all" || !own.Peers.LinksWith(m.Origin.Internode.Peers)
	return isRefused && f.someNodeHas(refusesPlaintext)
}

// weakeningReasons holds a restart that would turn off a required protection, or one that the confirmed plan kept.
func (r *run) weakeningReasons(f facts, m *member) []Reason {
	file := fileSettings(f.node(m.node))
	if file == nil {
		return nil
	}
	if r.Back { // a rollback is meant to weaken
		return nil
	}
	if r.Spec.Goal == Secure { // its passes lead to the protections
		return nil
	}

	lost, why := file.Lacks(f.requiredOf(m.node)), cause.Cause{Code: cause.WouldWeaken, Node: m.node}
	if len(lost) == 0 && r.Spec.Goal == Restart {
		lost, why.Case = file.Lacks(f.cluster.Available(m.Origin.Protections())), cause.EditedDuringRun
	}
	if len(lost) == 0 {
		return nil
	}

	why.Others = strings.Join(lost, ", ")
	return []Reason{{Code: "would-weaken", Node: m.node, NeedsPerson: true, Cause: why}}
}
