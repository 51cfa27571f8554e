package securing

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/podconfig"
)

// podStartGrace is how long a pod may be down before a rollback treats it as broken. It may be starting, or about to be replaced.
const podStartGrace = 2 * time.Minute

// readNewPods returns the nodes that have joined since a rollback was last started or resumed.
func (r *run) readNewPods(ctx context.Context, q state.Querier) ([]string, error) {
	if !r.Back {
		return nil, nil
	}

	nodes, err := state.Collect(ctx, q, state.Text, `SELECT n.name FROM nodes n JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation
		WHERE n.cluster = ? AND g.joined_ms > ?`, r.Spec.Cluster, r.Since)
	if err != nil {
		return nil, fmt.Errorf("read the new pods of %s: %w", r.Spec.Cluster, err)
	}
	return nodes, nil
}

// explainUndo asks for the patch of a rollback that began within a pass. It is for readers, and changes no decision.
//
// Pods that the pass never reached look as if they had that patch already. And a pod that the pass has broken closes the gates,
// although only that patch can mend it.
func (r *run) explainUndo(f facts, waits []Reason, newPods []string) []Reason {
	isGoingBack := r.Back && r.State == Running && r.passInProgress()
	if !isGoingBack || slices.ContainsFunc(r.members, f.needsStep) {
		return waits
	}

	var broken []Reason
	for _, m := range r.members {
		if r.isBrokenByPass(f, m) {
			broken = append(broken, adviseForce(f, m))
		}
	}

	isApplied := slices.ContainsFunc(r.members, func(m *member) bool {
		return r.isReplacing(f, m) || r.gotPatch(f, m) && slices.Contains(newPods, m.node)
	})
	awaitsRestart := slices.ContainsFunc(waits, func(x Reason) bool { return x.Code == podsRestart })

	if !awaitsRestart && (len(broken) == 0 || r.holdsMending(f)) {
		return waits
	}
	if !isApplied {
		waits = []Reason{askForPatch(podconfig.PatchFile(r.passTo(r.Level), true))}
	}
	return append(waits, broken...)
}

// holdsMending reports whether a gate is closed that a broken pod does not close, such as a freeze or a window.
func (r *run) holdsMending(f facts) bool {
	patch := r.stepOf(f, beforePatch, slices.DeleteFunc(slices.Clone(r.members), func(m *member) bool { return !f.needsPatch(m) }))
	isOther := func(x Reason) bool { return x.Code != "not-running" }

	return slices.ContainsFunc(gates, func(g gate) bool {
		return g.at&beforePatch != 0 && !g.ofRing && slices.ContainsFunc(g.judge(patch), isOther)
	})
}

// isBrokenByPass reports whether a pod has the settings of the pass that is being undone, and no Cassandra.
func (r *run) isBrokenByPass(f facts, m *member) bool {
	if !f.needsPatch(m) || f.now.Sub(state.Time(r.Progress)) < podStartGrace {
		return false
	}

	n := f.node(m.node)
	return !n.Running && nodeconfig.Same(fileSettings(n), r.settingsAt(m, r.previousLevel()))
}

// adviseForce puts the way out into the message, because a log shows no remedies.
func adviseForce(f facts, m *member) Reason {
	return Reason{Code: "pod-holds-racks", Node: m.node, NeedsPerson: true,
		Cause: cause.Cause{Code: cause.PodHoldsRacks, Node: m.node, Name: f.node(m.node).Rack}}
}
