package rollout

import (
	"context"
	"slices"
	"strings"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/platform/health/older"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Gate implements storeupdate.Gates. It checks each claim and receives each outcome.
type Gate struct{}

// maxRefusals is the number of refusals after which a move counts as failed. An agent refuses a move before it writes
// anything.
const maxRefusals = 3

// retriedRefusals lists the codes of refusals that the agent retries and that do not count as failures: the signer was
// busy, or the node used up its hourly reload budget.
var retriedRefusals = []string{"signer-busy", "reload-budget"}

// MayMove lets a store of a rollout move if its wave is open. It checks every gate again, because minutes may pass between the
// opening of a wave and a claim, and a member may have gone down meanwhile. A scheduled renewal needs no wave.
func (Gate) MayMove(a *state.Apply, m storeupdate.Moving) (owned bool, err error) {
	r, err := liveRow(a.Context(), a.Querier(), m.Cluster)
	if err != nil || r == nil {
		return false, err
	}
	x, err := storeOf(a.Context(), a.Querier(), r.name, m.Node, m.Store)
	if err != nil || x == nil {
		return false, err
	}
	switch x.state {
	case storeFailed, storeBroken:
		return false, fault.New(fault.Refused, "wave-busy", "store %s of %s failed in rollout %s: %s", m.Store,
			resource.Short(m.Node), shortName(r.name), x.detail).
			Do("put it right, then `csm rollout resume %s`", shortName(r.name))
	case storePending:
		if isScheduled(m) {
			return false, nil
		}
		return false, fault.New(fault.Refused, "wave-busy", "the wave of %s in rollout %s is not open",
			resource.Short(m.Node), shortName(r.name)).
			Do("wait: `csm rollout explain %s` says what for", shortName(r.name))
	case storeDone, storeGone:
		return false, nil
	}
	f, _, err := decisiveFacts(a.Context(), a.Querier(), *r, a.Now)
	if err != nil {
		return false, err
	}
	if reasons := claimBlockers(f, m.Node); len(reasons) > 0 {
		return false, fault.New(fault.Refused, "wave-busy", "rollout %s: %s", shortName(r.name), Describe(reasons)).
			Do("wait: `csm rollout explain %s` says what for", shortName(r.name))
	}
	return true, nil
}

// isScheduled reports whether the agent makes a move by its own schedule, and not for a plan.
func isScheduled(m storeupdate.Moving) bool {
	if len(m.PlanHash) > 0 {
		return false
	}
	return m.Kind == agentv1.MoveKind_MOVE_KIND_RENEW || m.Kind == agentv1.MoveKind_MOVE_KIND_FIRST
}

// claimBlockers returns the reasons to refuse the claim of a node in phase Told. A node that only needs a proof may always
// begin, because the others wait for that proof. It is pure.
func claimBlockers(f Facts, node string) []Reason {
	busy := 0
	for i := range f.Nodes {
		n := &f.Nodes[i]
		switch {
		case n.Name == node && n.Phase == Unproved:
			return nil
		case n.Name == node:
			n.Phase = Told
		case n.Phase == Moving || n.Phase == Unproved:
			busy++
		}
	}
	if f.State != Running && f.State != RollingBack {
		return f.stoppedReasons()
	}
	reasons := f.gateReasons()
	for _, n := range f.Nodes {
		if n.Name == node {
			reasons = append(reasons, n.Ring...)
		}
	}
	if len(reasons) == 0 && busy >= f.currentWidth() {
		return f.inFlightReasons()
	}
	return reasons
}

// Describe joins the messages of the first three reasons.
func Describe(reasons []Reason) string {
	var out []string
	for i, r := range reasons {
		if i == 3 {
			out = append(out, "and more")
			break
		}
		out = append(out, r.Cause.Message())
	}
	return strings.Join(out, "; ")
}

// Moved records the outcome, and lets the rollout advance.
func (Gate) Moved(a *state.Apply, m storeupdate.Moving) error {
	r, err := liveRow(a.Context(), a.Querier(), m.Cluster)
	if err != nil || r == nil {
		return err
	}
	x, err := storeOf(a.Context(), a.Querier(), r.name, m.Node, m.Store)
	if err != nil {
		return err
	}
	switch {
	case x == nil: // the store is outside the plan
	case x.state != storeOpen: // its wave has not begun, or its outcome is recorded
	case x.generation == m.Generation:
		if err := recordOutcome(a, r, *x, m); err != nil {
			return err
		}
	}
	return advance(a, r)
}

// recordOutcome records the outcome of one store's move.
func recordOutcome(a *state.Apply, r *row, x storeRow, m storeupdate.Moving) error {
	to := ""
	switch m.Outcome {
	case agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN:
		return setStore(a, r.name, x, storeDone, "")
	case agentv1.MoveOutcome_MOVE_OUTCOME_ROLLED_BACK:
		to = storeFailed
	case agentv1.MoveOutcome_MOVE_OUTCOME_FAILED:
		to = storeBroken
	case agentv1.MoveOutcome_MOVE_OUTCOME_REFUSED:
		if code, ok := older.CutCode(m.Detail); ok && slices.Contains(retriedRefusals, code) {
			_, err := a.Exec(`UPDATE rollout_stores SET detail = ? WHERE rollout = ? AND node = ? AND store = ?`, m.Detail,
				r.name, x.node, x.store)
			return err
		}
		if x.refusals+1 < maxRefusals {
			_, err := a.Exec(`UPDATE rollout_stores SET refusals = refusals + 1, detail = ? WHERE rollout = ? AND node = ? AND store = ?`,
				m.Detail, r.name, x.node, x.store)
			return err
		}
		to = storeFailed
	default:
		return nil
	}
	if err := setStore(a, r.name, x, to, m.Detail); err != nil {
		return err
	}
	r.failures++
	_, err := a.Exec(`UPDATE rollouts SET failures = ? WHERE name = ?`, r.failures, r.name)
	return err
}

// MayRaise stops operators and GrowTrust from moving a store that a rollout is about to move.
func (Gate) MayRaise(a *state.Apply, node, store string) error {
	cluster := node
	if store != "" {
		cluster = resource.Parent(node)
	}
	r, err := liveRow(a.Context(), a.Querier(), cluster)
	if err != nil || r == nil {
		return err
	}
	refused := fault.New(fault.Refused, "in-rollout", "%s moves by rollout %s, which is %s%s",
		resource.Short(node), shortName(r.name), r.state, r.spec.automaticNote()).
		Do("wait for its end, or `csm rollout abort %s`", shortName(r.name))
	if store == "" && r.spec.isAutomatic() { // the gate of its rotation decides
		return nil
	}
	if store == "" {
		return refused
	}
	if held, err := r.ownsStore(a.Context(), a.Querier(), node, store); err != nil || !held {
		return err
	}
	return refused
}

// ownsStore reports whether the rollout is moving a store or is about to.
func (r row) ownsStore(ctx context.Context, q state.Querier, node, store string) (bool, error) {
	x, err := storeOf(ctx, q, r.name, node, store)
	if err != nil || x == nil {
		return false, err
	}
	return x.state != storeGone && x.state != storeDone, nil
}

// ControlsStore reports whether an active rollout is moving a store or is about to. Raising that store's generation would
// override the rollout's request.
func ControlsStore(ctx context.Context, q state.Querier, cluster, node, store string) (bool, error) {
	r, err := liveRow(ctx, q, cluster)
	if err != nil || r == nil {
		return false, err
	}
	return r.ownsStore(ctx, q, node, store)
}
