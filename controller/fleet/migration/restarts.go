package migration

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/move"
	"github.com/cassandra-security-manager/csm/controller/fleet/rollout"
	"github.com/cassandra-security-manager/csm/internal/peerca"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// restartNext prepares nodes and, if all gates are open, lets the next ones restart. It returns what the run waits for.
func (r *run) restartNext(f facts) []Reason {
	next := r.nextMembers(f)
	if len(next) == 0 {
		return r.awaitPods(f)
	}

	edit := r.stepOf(f, beforeEdit, next)
	if waits := edit.try(); len(waits) > 0 {
		return edit.refreshInWindow(waits)
	}
	edit.prepare()

	waits := r.stepOf(f, beforeRestart, next).try()
	if len(waits) > 0 {
		return r.refreshForRestart(f, next, waits)
	}

	for _, m := range next {
		if f.node(m.node).Migration.Hook {
			m.Until = f.now.Add(restartPermitTTL).UnixMilli()
		} else {
			waits = append(waits, Reason{Code: "restart-by-hand", Node: m.node, NeedsPerson: true,
				Message: resource.Last(m.node) + " is ready for its restart", Remedy: "on that node, run `nodetool drain` and restart Cassandra"})
		}
	}
	return r.refreshForRestart(f, next, append(waits, r.restartReasons(f)...))
}

// prepare lets the subjects edit their files. Once a node has tried the new settings, the others do so together, unless those
// settings can cut off a client.
func (s step) prepare() {
	isTried := s.Back || slices.ContainsFunc(s.members, func(m *member) bool { return m.Done && m.Step != 0 })
	isHarmless := !s.restrictsAccess() && s.impact == clientImpact{}

	for _, m := range s.members {
		mayPrepare := isTried && isHarmless || slices.Contains(s.subjects, m)
		if s.needsStep(m) && m.Step == 0 && mayPrepare {
			m.Step = s.index
		}
	}
}

// nextMembers returns the members that restart next: up to f.width nodes of the first unfinished wave. It leaves pods to their manifest.
func (r *run) nextMembers(f facts) (next []*member) {
	if i := slices.IndexFunc(r.members, func(m *member) bool { return f.needsStep(m) && r.isCutOff(f, m) }); i >= 0 {
		return []*member{r.members[i]}
	}

	waves := rollout.Waves(f.nodes)
	if m := r.nextCanary(f, waves); m != nil {
		return []*member{m}
	}

	for _, w := range waves {
		for _, n := range w.Nodes {
			if m := r.member(n.Node); f.needsStep(m) && len(next) < f.width {
				next = append(next, m)
			}
		}
		if len(next) > 0 {
			break
		}
	}
	return next
}

// missingChanges returns the changes that the member's cassandra.yaml needs for the current level.
func (r *run) missingChanges(m *member, n *move.Standing) []tlschange.KeyChange {
	have, want := fileSettings(n), r.settingsAt(m, r.Level)
	if have == nil || want == nil {
		return nil
	}
	return changesOn(n, tlschange.Changes(*have, *want, pathsOf(n)))
}

func pathsOf(n *move.Standing) tlschange.Paths {
	return tlschange.Paths{StoreFolder: n.Migration.GetStoreFolder(), ClientTruststore: n.Migration.GetClientTruststore(),
		Keystore: n.Migration.GetDoors().GetKeystore(), Truststore: n.Migration.GetDoors().GetTruststore()}
}

// changesOn returns the changes as the agent of a node makes them.
func changesOn(n *move.Standing, changes []tlschange.KeyChange) []tlschange.KeyChange {
	doors := n.Migration.GetDoors()
	if file := fileSettings(n); doors.GetHasOutboundKeystore() && file != nil && file.Internode.AcceptsTLS() { // or the agent removes it
		changes = peerca.WithOutboundKeystore(changes)
	}

	return slices.DeleteFunc(changes, func(c tlschange.KeyChange) bool {
		isJMXLine := c.Section == tlschange.EnvFile && c.Key == tlschange.JMXClosed
		return isJMXLine && doors.GetJmxNeedsNoLine()
	})
}
