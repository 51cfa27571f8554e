package securing

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/peerca"
)

// restartNext prepares nodes and, if all gates are open, lets the next ones restart. It returns what the run waits for.
func (r *run) restartNext(f facts) []Reason {
	next := r.nextMembers(f)
	switch {
	case len(next) > 0:
	case len(r.restartingMembers(f)) > 0:
		return nil
	default:
		return r.awaitPods(f)
	}

	if r.changesRack(f, next) && r.Asked < r.Progress { // each node knows only its own hints
		r.requestHealth(f)
	}

	edit := r.stepOf(f, beforeEdit, next)
	if waits := edit.try(); len(waits) > 0 {
		return edit.refreshInWindow(waits)
	}
	edit.prepare()

	restart := r.stepOf(f, beforeRestart, next)
	waits := restart.try()
	if len(waits) > 0 {
		return restart.refreshForRestart(waits)
	}

	for _, m := range next {
		if f.node(m.node).Migration.Hook {
			r.permit(f, m)
		} else {
			waits = append(waits, Reason{Code: "restart-by-hand", Node: m.node, NeedsPerson: true, Cause: cause.Cause{Code: cause.RestartByHand, Node: m.node}})
		}
	}
	if r.hasPermit() {
		return waits
	}
	return restart.refreshForRestart(waits)
}

func (r *run) permit(f facts, m *member) {
	m.Until = f.now.Add(restartPermitTTL).UnixMilli()
	r.Last = m.node
}

func (r *run) hasPermit() bool {
	return slices.ContainsFunc(r.members, func(m *member) bool { return m.Until != 0 })
}

// prepare lets the subjects edit their files. A node that crashes starts with its edited file, and passes no gate. So the others
// edit theirs only once a node has tried the new settings, and only if those cannot cut off a client.
func (s step) prepare() {
	isTried := s.Back || s.countRestarted() > 0
	isHarmless := !s.restrictsAccess() && s.impact == clientImpact{}

	for _, m := range s.members {
		if m.Step != 0 || !s.needsStep(m) {
			continue
		}
		switch {
		case slices.Contains(s.subjects, m):
			m.Step = s.index
		case !isTried:
		case isHarmless, s.mayPrepareDown(m):
			m.Step = s.index
		}
	}
}

// nextMembers returns the members that restart next. They are of one rack. It leaves pods to their manifest.
func (r *run) nextMembers(f facts) []*member {
	var order []*member
	for _, w := range rollout.Waves(f.nodes) {
		for _, n := range w.Nodes {
			if m := r.member(n.Node); f.needsStep(m) && !f.isRestarting(m) {
				order = append(order, m)
			}
		}
	}
	order = r.postponeHeld(f, order)

	single := r.nextCanary(f, order)
	if i := slices.IndexFunc(order, func(m *member) bool { return r.mayBeBroken(f, m) }); i >= 0 {
		single = order[i]
	}
	if i := slices.IndexFunc(r.members, func(m *member) bool { return f.needsStep(m) && r.isCutOff(f, m) }); i >= 0 {
		single = r.members[i]
	}

	switch {
	case len(order) == 0, r.podsGoFirst(f), single != nil && r.hasPermit():
		return nil
	case single != nil:
		return []*member{single}
	}
	return r.fillPlaces(f, order)
}

// mayBeBroken reports whether a node runs, but its last step has failed. It counts as up, so it must restart
// before any other. The order alone does not ensure that: it skips nodes that a missing one holds, and a new run begins it again.
func (r *run) mayBeBroken(f facts, m *member) bool {
	if !f.isRelease13 || r.Back {
		return false
	}
	return f.node(m.node).Migration.GetAwaitsRetry() && !f.isMissing(m.node)
}

// missingChanges returns the changes that the member's cassandra.yaml needs for the current level.
func (r *run) missingChanges(m *member, n *storeupdate.NodeStatus) []nodeconfig.KeyChange {
	have, want := fileSettings(n), r.settingsAt(m, r.Level)
	if have == nil || want == nil {
		return nil
	}
	return changesOn(n, nodeconfig.Changes(*have, *want, pathsOf(n)))
}

func pathsOf(n *storeupdate.NodeStatus) nodeconfig.Paths {
	return nodeconfig.Paths{StoreFolder: n.Migration.GetStoreFolder(), ClientTruststore: n.Migration.GetClientTruststore(),
		Keystore: n.Migration.GetDoors().GetKeystore(), Truststore: n.Migration.GetDoors().GetTruststore()}
}

// changesOn returns the changes as the agent of a node makes them.
func changesOn(n *storeupdate.NodeStatus, changes []nodeconfig.KeyChange) []nodeconfig.KeyChange {
	reported := n.Migration.GetDoors()
	file := fileSettings(n)
	acceptsTLS := file != nil && file.Internode.AcceptsTLS()
	if reported.GetHasOutboundKeystore() && acceptsTLS { // or the agent removes it
		changes = peerca.WithOutboundKeystore(changes)
	}

	return slices.DeleteFunc(changes, func(c nodeconfig.KeyChange) bool {
		isJMXLine := c.Section == nodeconfig.EnvFile && c.Key == nodeconfig.JMXClosed
		return isJMXLine && reported.GetJmxNeedsNoLine()
	})
}
