package migration

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/move"
	"github.com/cassandra-security-manager/csm/controller/fleet/ring"
	"github.com/cassandra-security-manager/csm/controller/fleet/rollout"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// restartNext prepares nodes and, if the ring is healthy, lets the next ones restart. It returns what the run waits for.
func (r *run) restartNext(f facts) []Reason {
	next := r.nextMembers(f)
	if len(next) == 0 {
		return r.awaitPods(f)
	}
	if waits := r.accessReasons(f, next[0]); len(waits) > 0 {
		return r.refreshInWindow(f, waits)
	}
	// One node tries the new settings first. The others are then prepared together, and only their restarts take turns.
	tried := r.Back || slices.ContainsFunc(r.members, func(m *member) bool { return m.Done && m.Step != 0 })
	// A node that crashes starts with its edited file. So the file gets logins only when the node's own gate has held.
	tried = tried && !r.restrictsAccess()
	for _, m := range r.members {
		lacksStep := f.needsStep(m) && m.Step == 0
		mayPrepare := tried || slices.Contains(next, m)
		if lacksStep && mayPrepare {
			m.Step = f.index
		}
	}
	var waits []Reason
	for _, m := range next {
		waits = append(waits, r.unpreparedReasons(f, m)...)
	}
	if waits = r.ringReasons(f, next, waits); len(waits) > 0 {
		return r.refreshForRestart(f, next, waits)
	}
	for _, m := range next {
		if !f.node(m.node).Migration.Hook {
			waits = append(waits, Reason{Code: "restart-by-hand", Node: m.node, Message: resource.Last(m.node) + " is ready for its restart",
				Remedy: "on that node, run `nodetool drain` and restart Cassandra"})
		} else {
			m.Until = f.now.Add(restartPermitTTL).UnixMilli()
		}
	}
	return r.refreshForRestart(f, next, append(waits, r.restartReasons(f)...))
}

// ringReasons adds to waits why the ring cannot spare these members now. It can always spare one that is cut off.
func (r *run) ringReasons(f facts, next []*member, waits []Reason) []Reason {
	if r.isCutOff(f, next[0]) {
		return append(waits, slices.DeleteFunc(slices.Clone(f.rolloutGates), func(x Reason) bool { return x.Code != "window" })...)
	}

	if waits = slices.Concat(waits, r.lostLinks(f, next, r.Level), f.withoutAgent, f.rolloutGates); len(waits) > 0 {
		return waits
	}
	return r.healthReasons(f, next)
}

// nextMembers returns the members that restart next: up to f.width nodes of the first unfinished wave. It leaves pods to their manifest.
func (r *run) nextMembers(f facts) (next []*member) {
	if i := slices.IndexFunc(r.members, func(m *member) bool { return f.needsStep(m) && r.isCutOff(f, m) }); i >= 0 {
		return []*member{r.members[i]}
	}
	for _, w := range rollout.Waves(f.nodes) {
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

// unpreparedReasons returns why a member is not ready for its restart.
func (r *run) unpreparedReasons(f facts, m *member) []Reason {
	n, name := f.node(m.node), resource.Last(m.node)
	if why := unfitReasons(n); why != nil {
		return why
	}
	if why := r.weakeningReasons(f, m); why != nil {
		return why
	}
	switch phase := phaseOf(m, n); {
	case f.frozen[m.node] != "":
		return []Reason{{Code: "frozen", Node: m.node, Message: name + ": " + f.frozen[m.node]}}
	case phase == agentv1.StepPhase_STEP_PHASE_READY:
		return nil
	case phase == agentv1.StepPhase_STEP_PHASE_EDITING && !n.Migration.ManageYaml:
		var lines []string
		for _, c := range r.missingChanges(m, n) {
			lines = append(lines, c.String())
		}
		return []Reason{{Code: "edit-by-hand", Node: m.node,
			Message: fmt.Sprintf("cassandra.yaml of %s needs %s", name, strings.Join(lines, "; ")),
			Remedy:  "change the file, and do not restart yet; or set manage_yaml: true in agent.yaml"}}
	case phase != agentv1.StepPhase_STEP_PHASE_UNSPECIFIED && n.Migration.Detail != "":
		name += ": " + n.Migration.Detail
	}
	return []Reason{{Code: "preparing", Node: m.node, Message: "preparing " + name}}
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

// healthReasons returns the health problems that block a restart of these nodes. Only reports since the last restart count.
func (r *run) healthReasons(f facts, next []*member) (out []Reason) {
	if r.asksWitnesses(f) {
		return r.witnessReasons(f, next)
	}
	if !r.hasRecentRequest(f) {
		return []Reason{checkingReason}
	}
	out = holdsSince(f, next, r.Look)
	// Reports from two members are enough for a reload. A restart waits for all of them, because any member may have begun
	// a repair.
	if len(out) == 0 && !f.allAnswered(r.Look) {
		return []Reason{checkingReason}
	}
	return out
}

// holdsSince returns what the answers to some health requests, and to all later ones, have against a restart of these nodes.
func holdsSince(f facts, next []*member, looks ...uint64) (out []Reason) {
	for _, look := range looks {
		weighed := f.health.Weigh(ring.Need{Look: look})
		for _, m := range next {
			for _, h := range weighed.Holds(m.node) {
				x := Reason{Code: h.Code, Message: h.Text, Shown: h.Shown}
				if h.Code == "health-unknown" {
					x = checkingReason
				}
				if !slices.Contains(out, x) {
					out = append(out, x)
				}
			}
		}
	}
	return out
}
