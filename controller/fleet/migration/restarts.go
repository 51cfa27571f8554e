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

// restartNext prepares nodes, and lets the next ones restart if the ring is healthy. It returns what it waits for.
func (r *run) restartNext(f facts) []Reason {
	next := r.nextMembers(f)
	// One node tries new settings first. The others are then prepared together, so that only restarts take turns.
	tried := r.Back || slices.ContainsFunc(r.members, func(m *member) bool { return m.Done && m.Step != 0 })
	for _, m := range r.members {
		if !m.Done && m.Step == 0 && (tried || slices.Contains(next, m)) {
			m.Step = f.index
		}
	}
	var waits []Reason
	for _, m := range next {
		waits = append(waits, r.unprepared(f, m)...)
	}
	if waits = slices.Concat(waits, f.strangers, f.gated); len(waits) > 0 {
		return waits
	}
	if waits := r.unhealthy(f, next); len(waits) > 0 {
		return waits
	}
	for _, m := range next {
		if !f.node(m.node).Migration.Hook {
			waits = append(waits, Reason{Code: "restart-by-hand", Node: m.node, Message: resource.Last(m.node) + " is ready for its restart",
				Remedy: "on that node, run `nodetool drain` and restart Cassandra"})
		} else {
			m.Until = f.now.Add(leaveFor).UnixMilli()
		}
	}
	return append(waits, r.restarting(f)...)
}

// nextMembers returns the members that restart next: as many of the first unfinished wave as may be down together.
func (r *run) nextMembers(f facts) (next []*member) {
	for _, w := range rollout.Waves(f.nodes) {
		for _, n := range w.Nodes {
			if m := r.member(n.Node); !m.Done && len(next) < f.width {
				next = append(next, m)
			}
		}
		if len(next) > 0 {
			break
		}
	}
	return next
}

// unprepared returns why a member is not ready for its restart.
func (r *run) unprepared(f facts, m *member) []Reason {
	n, name := f.node(m.node), resource.Last(m.node)
	if why := unfit(n); why != nil {
		return why
	}
	switch phase := phaseOf(m, n); {
	case f.frozen[m.node] != "":
		return []Reason{{Code: "frozen", Node: m.node, Message: name + ": " + f.frozen[m.node]}}
	case phase == agentv1.StepPhase_STEP_PHASE_READY:
		return nil
	case phase == agentv1.StepPhase_STEP_PHASE_EDITING && !n.Migration.ManageYaml:
		var lines []string
		for _, c := range r.missing(m, n) {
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

// missing returns the changes that the member's cassandra.yaml needs for the current level.
func (r *run) missing(m *member, n *move.Standing) []tlschange.KeyChange {
	have, want := inFile(n), r.settings(m, r.Level)
	if have == nil || want == nil {
		return nil
	}
	return tlschange.Changes(*have, *want, pathsOf(n))
}

func pathsOf(n *move.Standing) tlschange.Paths {
	return tlschange.Paths{StoreFolder: n.Migration.GetStoreFolder(), ClientTruststore: n.Migration.GetClientTruststore()}
}

// unhealthy returns what the members report against a restart of these nodes. Only reports since the last restart count.
func (r *run) unhealthy(f facts, next []*member) (out []Reason) {
	if !r.looked(f) {
		return []Reason{checking}
	}
	weighed := f.health.Weigh(ring.Need{Look: r.Look})
	for _, m := range next {
		for _, h := range weighed.Holds(m.node) {
			x := Reason{Code: h.Code, Message: h.Text}
			if h.Code == "health-unknown" {
				x = checking
			}
			if !slices.Contains(out, x) {
				out = append(out, x)
			}
		}
	}
	// Two witnesses are enough for a reload. A restart also waits for the others, because each may have begun a repair.
	if len(out) == 0 && !f.answered(r.Look) {
		return []Reason{checking}
	}
	return out
}
