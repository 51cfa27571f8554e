package securing

import (
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/podconfig"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The codes of the waits for pods.
const (
	applyPatch  = "apply-patch"
	podsRestart = "pods-restart"
)

func (f facts) isPod(node string) bool {
	n := f.node(node)
	if n == nil {
		return false
	}
	return n.Migration.GetDoors().GetFollowsManifest()
}

// waitForNewPod turns a blocker into a wait if its pod may have just started. Kubernetes can call a pod ready before its agent reports.
func (f facts) waitForNewPod(blocker Reason) Reason {
	if !f.isPod(blocker.Node) {
		return blocker
	}

	switch n := f.node(blocker.Node); {
	case blocker.Code == "not-running":
		return rollout.NodeReason(checkingReason.Code, blocker.Node, cause.Cause{Code: cause.PodNotStarted})
	case n.Running && n.Version == "":
		return rollout.NodeReason(checkingReason.Code, blocker.Node, cause.Cause{Code: cause.PodNotAsked})
	}
	return blocker
}

// needsPatch reports whether a member waits for its manifest. A restart that changes no setting is a step, as on a host.
func (f facts) needsPatch(m *member) bool { return !m.Done && !m.Force && f.isPod(m.node) }

func (f facts) needsStep(m *member) bool { return !m.Done && !f.needsPatch(m) }

// isReplacing reports whether a pod with the settings of the current level has joined, but is not done.
func (r *run) isReplacing(f facts, m *member) bool {
	if r.Turning { // the level is not chosen yet
		return false
	}
	return f.needsPatch(m) && nodeconfig.Same(fileSettings(f.node(m.node)), r.settingsAt(m, r.Level))
}

// hasNewPod reports whether such a pod's Cassandra runs with these settings.
func (r *run) hasNewPod(f facts, m *member) bool {
	n := f.node(m.node)
	if !r.isReplacing(f, m) {
		return false
	}

	return isServing(n) && nodeconfig.Same(runningSettings(n), r.settingsAt(m, r.Level))
}

// awaitPods asks for the patch of the pass once all gates hold. After that, Kubernetes restarts one pod after the other.
func (r *run) awaitPods(f facts) []Reason {
	pods := slices.DeleteFunc(slices.Clone(r.members), func(m *member) bool { return !f.needsPatch(m) })
	file := podconfig.PatchFile(r.passTo(r.Level), r.Back)

	if slices.ContainsFunc(r.members, func(m *member) bool { return r.gotPatch(f, m) }) {
		return r.refreshHealth(f, []Reason{{Code: podsRestart, Cause: cause.Cause{Code: cause.PodsRestart, Others: describeMembers(pods), Name: file}}})
	}

	if r.Level > 0 || r.Back { // weakened pods may have lost their ring, which only the patch mends
		patch := r.stepOf(f, beforePatch, pods)
		if waits := patch.try(); len(waits) > 0 {
			return patch.refreshInWindow(waits)
		}
	}
	return r.refreshHealth(f, []Reason{askForPatch(file)})
}

func askForPatch(file string) Reason {
	return Reason{Code: applyPatch, NeedsPerson: true, Cause: cause.Cause{Code: cause.AwaitsPatch, Name: file}}
}

// gotPatch reports whether a pod has the change of the current pass.
func (r *run) gotPatch(f facts, m *member) bool {
	pass := r.passTo(r.Level)
	takesPart := m.Weakened
	if pass > 0 {
		takesPart = !nodeconfig.Same(r.settingsAt(m, pass-1), r.settingsAt(m, pass))
	}
	if !takesPart { // its file had these settings before the patch
		return false
	}
	return f.isPod(m.node) && nodeconfig.Same(fileSettings(f.node(m.node)), r.settingsAt(m, r.Level))
}

func describeMembers(members []*member) string {
	if len(members) == 1 {
		return resource.Last(members[0].node)
	}
	return fmt.Sprintf("%d pods", len(members))
}

// explainEarlyPatch replaces the waits while pods have the patch of a later pass. It is for readers, and changes no decision.
//
// The pods must come back one pass at a time, because two passes at once can split the ring.
func (r *run) explainEarlyPatch(f facts, waits []Reason) []Reason {
	later := r.laterPasses()
	var leads []int
	for _, m := range r.members {
		if f.isPod(m.node) {
			leads = append(leads, r.leadOf(f, m, later))
		}
	}
	if len(leads) == 0 || slices.Max(leads) == 0 {
		return waits
	}

	furthest := slices.Max(leads) - 1
	undo := podconfig.PatchFile(later[min(slices.Min(leads), furthest)], !r.Back)
	early := Reason{Code: "patch-early", NeedsPerson: true,
		Cause: cause.Cause{Code: cause.PatchEarly, Name: podconfig.PatchFile(later[furthest], r.Back), Others: undo}}

	if r.State != Running {
		early.Cause.Case = cause.ThenResume
	}
	return []Reason{early}
}

// laterPasses returns the passes that have not begun, in the order in which they will run.
func (r *run) laterPasses() (passes []int) {
	if r.Turning || r.Spec.Goal == Restart { // a rollback begins wherever the nodes are, and a restart has no patch
		return nil
	}

	ahead := *r
	for next, more := ahead.nextLevel(); more; next, more = ahead.nextLevel() {
		passes, ahead.Level = append(passes, r.passTo(next)), next
	}
	return passes
}

// leadOf returns how many of the later passes a pod's files already have.
func (r *run) leadOf(f facts, m *member, later []int) int {
	has := func(level int) bool { return nodeconfig.Same(fileSettings(f.node(m.node)), r.settingsAt(m, level)) }
	if has(r.Level) {
		return 0
	}

	return 1 + slices.IndexFunc(later, func(pass int) bool {
		if r.Back {
			return has(pass - 1)
		}
		return has(pass)
	})
}
