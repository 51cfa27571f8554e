package migration

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/internal/podconfig"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// schemaPatches is the schema number from which a pod gets no step, and the run asks for a patch of its manifest instead.
const schemaPatches = 10020

// The codes of the waits for pods.
const (
	applyPatch  = "apply-patch"
	podsRestart = "pods-restart"
)

const noEndpointsInPods = "each new pod has another address, so it could start only while a controller answers; to accept that, give --add endpoints"

func (f facts) isPod(node string) bool {
	n := f.node(node)
	return f.patchesPods && n != nil && n.Migration.GetDoors().GetFollowsManifest()
}

// waitForNewPod turns a blocker into a wait if its pod may have just started. Kubernetes can call a pod ready before its agent reports.
func (f facts) waitForNewPod(blocker Reason) Reason {
	if !f.isPod(blocker.Node) {
		return blocker
	}

	wait := Reason{Code: checkingReason.Code, Node: blocker.Node, Message: resource.Last(blocker.Node)}
	switch n := f.node(blocker.Node); {
	case blocker.Code == "not-running":
		wait.Message += ": its agent has not seen Cassandra start yet"
		wait.Remedy = "if this lasts a minute, read the pod's logs"
	case n.Running && n.Version == "":
		wait.Message += ": its agent has not asked Cassandra over JMX yet"
		wait.Remedy = "if this lasts a minute, check jmx in its agent.yaml"
	default:
		return blocker
	}
	return wait
}

func (f facts) hasPods() bool {
	for _, n := range f.nodes {
		if f.isPod(n.Node) {
			return true
		}
	}
	return false
}

// needsPatch reports whether a member waits for its manifest. A restart that changes no setting is a step, as on a host.
func (f facts) needsPatch(m *member) bool { return !m.Done && !m.Force && f.isPod(m.node) }

func (f facts) needsStep(m *member) bool { return !m.Done && !f.needsPatch(m) }

// isReplacing reports whether a pod with the settings of the current level has joined, but is not done.
func (r *run) isReplacing(f facts, m *member) bool {
	return !r.Turning && f.needsPatch(m) && tlschange.Same(fileSettings(f.node(m.node)), r.settingsAt(m, r.Level))
}

// hasNewPod reports whether such a pod's Cassandra runs with these settings.
func (r *run) hasNewPod(f facts, m *member) bool {
	n := f.node(m.node)
	if !r.isReplacing(f, m) {
		return false
	}

	isUp := n.Connected && n.Running
	return isUp && tlschange.Same(runningSettings(n), r.settingsAt(m, r.Level))
}

// awaitPods asks for the patch of the pass once all gates hold. After that, Kubernetes restarts one pod after the other.
func (r *run) awaitPods(f facts) []Reason {
	pods := slices.DeleteFunc(slices.Clone(r.members), func(m *member) bool { return !f.needsPatch(m) })
	file := podconfig.PatchFile(r.passTo(r.Level), r.Back)

	if slices.ContainsFunc(r.members, func(m *member) bool { return r.gotPatch(f, m) }) {
		return r.refreshHealth(f, []Reason{{Code: podsRestart,
			Message: fmt.Sprintf("waiting for Kubernetes to restart %s with %s", describeMembers(pods), file),
			Remedy:  "if no pod restarts, check that each data centre has the patch, and read the logs of the newest pod"}})
	}

	if waits := r.patchBlockers(f, pods); len(waits) > 0 {
		return r.refreshInWindow(f, waits)
	}
	return r.refreshHealth(f, []Reason{{Code: applyPatch, Message: "the pods are ready for the patch " + file,
		Remedy: "apply it to the resource of each data centre; `csm migration plan --manifest FILE --out-dir DIR` writes it"}})
}

// gotPatch reports whether a pod has the change of the current pass.
func (r *run) gotPatch(f facts, m *member) bool {
	pass := r.passTo(r.Level)
	takesPart := m.Weakened
	if pass > 0 {
		takesPart = !tlschange.Same(r.settingsAt(m, pass-1), r.settingsAt(m, pass))
	}
	return takesPart && f.isPod(m.node) && tlschange.Same(fileSettings(f.node(m.node)), r.settingsAt(m, r.Level))
}

func describeMembers(members []*member) string {
	if len(members) == 1 {
		return resource.Last(members[0].node)
	}
	return fmt.Sprintf("%d pods", len(members))
}

// patchBlockers returns why the pods must not restart yet.
func (r *run) patchBlockers(f facts, pods []*member) (out []Reason) {
	if r.Level == 0 && !r.Back { // weakened pods may have lost their ring, which only the patch mends
		return nil
	}

	for _, m := range pods {
		out = append(out, unfitReasons(f.node(m.node))...)
		if freeze := f.frozen[m.node]; freeze != "" {
			out = append(out, Reason{Code: "frozen", Node: m.node, Message: resource.Last(m.node) + ": " + freeze})
		}
	}
	out = slices.Concat(out, r.unconfirmedClients(f, pods), r.lostLinks(f, pods, r.Level), f.withoutAgent, f.rolloutGates)

	switch {
	case len(out) > 0:
		return out
	case !r.hasRecentRequest(f) || !f.allAnswered(r.Look):
		return []Reason{checkingReason}
	}
	return holdsSince(f, pods, r.Look)
}

// unconfirmedClients takes the place of the canary, because all pods get logins from one patch.
func (r *run) unconfirmedClients(f facts, pods []*member) []Reason {
	if !r.restrictsAccess() || slices.Contains(r.Allowed, allClients) {
		return nil
	}

	out := append(r.rolesWithoutRights(f), blindNodes(f, true)...)
	getsLogins := func(m *member) bool { return !m.Origin.HasLogins() }
	if !r.Secure.runs(StageLogins) || !slices.ContainsFunc(pods, getsLogins) {
		return out
	}

	for _, c := range r.blockingClients(f) {
		if !isLoggedIn(c) {
			out = append(out, clientReason(c, "client-unproved", "may have no password, and pods have no canary that could show it",
				"give it a role and a password (--app), and restart it; then allow it"))
		}
	}
	return append(out, r.watchClients(f, true, r.podsQuietPeriod(), "the pods ask for logins")...)
}

// podsQuietPeriod is zero if the gate of this pass has already watched the clients.
func (r *run) podsQuietPeriod() time.Duration {
	if r.impactOnClients(r.Level-1, r.Level) != (clientImpact{}) {
		return 0
	}
	return r.Spec.Quiet
}

// describePods adds what the patches need to a plan whose hash is fixed. It also lets a caller wait for a pod that has just started.
func (r *run) describePods(ctx context.Context, q state.Querier, p *MigrationPlan, now time.Time) error {
	if r.Spec.Goal == Restart {
		return nil
	}
	f, err := readFactsWithoutClients(ctx, q, r.Spec, now)
	if err != nil {
		return fmt.Errorf("read the nodes of %s: %w", r.Spec.Cluster, err)
	}

	for i, b := range p.Blockers {
		p.Blockers[i] = f.waitForNewPod(b)
	}

	for _, pass := range p.Passes {
		for i := range pass.Nodes {
			planned := &pass.Nodes[i]
			planned.Pod = f.isPod(planned.Node)
			if !planned.Pod || pass.Number == 0 {
				continue
			}

			m, n := r.member(planned.Node), f.node(planned.Node)
			planned.Undo = changesOn(n, tlschange.Changes(*r.settingsAt(m, pass.Number), *r.settingsAt(m, pass.Number-1), pathsOf(n)))
		}
	}
	return nil
}
