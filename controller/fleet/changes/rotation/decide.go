package rotation

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
)

// Action is the next step of the state machine.
type Action string

// The actions. Halt waits for an operator to resume or roll back.
const (
	Wait  Action = "wait"
	Begin Action = "begin"
	Enter Action = "enter"
	Halt  Action = "halt"
	Rest  Action = "rest"
	Cycle Action = "cycle"
)

// Decision is the state machine's next action, with the reasons if it has to wait.
type Decision struct {
	Action Action
	// Next is the phase to enter.
	Next phases.Phase
	// Nodes are the members that must close the connections of Stage now.
	Nodes []Member
	Stage ring.LinkStage
	// Reasons say why the rotation waits.
	Reasons []Reason
}

// The states of a rollout that Decide distinguishes.
const (
	rolloutRunning = "running"
	rolloutDone    = "done"
)

// Decide returns the next action. It is pure.
func (g Gates) Decide(v View) Decision {
	if v.Phase.Ended() {
		return Decision{Action: Rest}
	}
	if v.Paused {
		return Decision{Action: Wait, Reasons: []Reason{{Code: "paused", Cause: cause.Cause{Code: cause.RotationPaused}}}}
	}
	if v.Phase == phases.Reissued && (v.IsRetireConfirmed || v.Automatic) {
		// Securing restarts each node, which ends the old connections. An automatic rotation closes none between members.
		if reasons := g.Without("links").Ask(StepRetire, v, ""); len(reasons) > 0 {
			return Decision{Action: Wait, Reasons: reasons}
		}
		return Decision{Action: Enter, Next: phases.Retire}
	}
	if v.Phase == phases.Reissued {
		reasons := g.Ask(StepRetire, v, "")
		if stage, nodes := nextToClose(v); len(nodes) > 0 && v.mayCloseLinks() {
			return Decision{Action: Cycle, Nodes: nodes, Stage: stage, Reasons: reasons}
		}
		if v.relaxes(relaxByHand) {
			if len(reasons) == 0 {
				return Decision{Action: Enter, Next: phases.Retire}
			}
			return Decision{Action: Wait, Reasons: reasons}
		}
		return Decision{Action: Wait, Reasons: append(reasons, Reason{Code: "by-hand", Cause: cause.Cause{Code: cause.AwaitsRetire}})}
	}
	step, next := phaseExit(v)
	reasons := g.Ask(step, v, "")
	if v.Expired && v.Phase == phases.Distribute {
		if len(reasons) > 0 {
			return Decision{Action: Wait, Reasons: reasons}
		}
		return Decision{Action: Enter, Next: next}
	}
	state := v.Rollout.State
	if v.Idle {
		state = rolloutDone
	}
	isBetweenWaves := state == "" || state == rolloutDone
	if waits := g.waitsForBundles(v); len(waits) > 0 && isBetweenWaves {
		return Decision{Action: Wait, Reasons: waits}
	}
	switch state {
	case "":
		return Decision{Action: Begin, Reasons: reasons}
	case rolloutDone:
		if len(reasons) == 0 {
			return sweepOrEnter(v, next)
		}
		if waits := g.waitsForCanary(v); len(waits) > 0 {
			return Decision{Action: Wait, Reasons: append(waits, reasons...)}
		}
		if needsMoreWaves(v) {
			return Decision{Action: Begin, Reasons: reasons}
		}
		return Decision{Action: Wait, Reasons: reasons}
	case rolloutRunning:
		return Decision{Action: Wait, Reasons: append(v.Rollout.reasons(cause.WavesRun), reasons...)}
	}
	return Decision{Action: Halt, Reasons: append(v.Rollout.reasons(cause.WavesStopped), reasons...)}
}

func (r Rollout) reasons(code cause.Code) []Reason {
	return []Reason{{Code: "waves", Cause: cause.Cause{Code: code, State: r.State, Detail: r.Detail}}}
}

func (v View) mayCloseLinks() bool { return v.Frozen == "" && !v.ByRestart }

// sweepOrEnter ends a phase whose gates are open. An emergency first closes all connections that predate the retire: until then,
// an intruder could replace one that was closed.
func sweepOrEnter(v View, next phases.Phase) Decision {
	if v.Phase != phases.Retire {
		return Decision{Action: Enter, Next: next}
	}
	if v.Automatic {
		return evictOrEnd(v)
	}

	var reasons []Reason
	for _, m := range v.Members {
		if m.isGated() && v.needsSweep(m) {
			r := m.linksReason(v)
			r.Code = "links"
			reasons = append(reasons, *r)
		}
	}
	if len(reasons) == 0 {
		return Decision{Action: Enter, Next: next}
	}

	if stage, nodes := nextToClose(v); len(nodes) > 0 {
		return Decision{Action: Cycle, Nodes: nodes, Stage: stage, Reasons: reasons}
	}
	return Decision{Action: Wait, Reasons: reasons}
}

// phaseExit returns the step that ends a phase, and the next phase.
func phaseExit(v View) (Step, phases.Phase) {
	switch v.Phase {
	case phases.Distribute:
		return StepReissue, phases.Reissue
	case phases.Reissue:
		return StepReissued, phases.Reissued
	case phases.Retire:
		return StepDone, phases.Done
	case phases.Undoing:
		return StepWithdraw, phases.Withdrawing
	}
	return StepUndone, phases.RolledBack
}

// needsMoreWaves reports whether more waves are needed, because a member joined during the phase or lost its proof.
func needsMoreWaves(v View) bool {
	return slices.ContainsFunc(v.Members, func(m Member) bool { return m.isServing() && belongsInWave(v, m) })
}

// isServing reports whether the member is up, and counts for the gates.
func (m Member) isServing() bool { return m.isGated() && m.Up }

// belongsInWave reports whether a wave of this phase would include a member.
func belongsInWave(v View, m Member) bool {
	switch {
	case m.Node == "": // it has no agent
		return false
	case !m.Active:
		return false
	case m.isExcluded(): // it catches up outside the waves
		return false
	}
	return memberNeedsMove(v, m)
}

// storeNeedsMove reports whether the waves of this phase must change a store. The rotation waits for a store that is moving or
// catching up.
func storeNeedsMove(v View, s Store) bool {
	switch {
	case s.Moving, s.catchesUp():
		return false
	case v.Phase == phases.Reissue:
		return s.Leaf != phases.After
	case v.Phase == phases.Undoing && v.Kind == Takeover:
		return s.canGiveBack() && s.Leaf != phases.Before
	case v.Phase == phases.Undoing:
		return s.Leaf != phases.Before
	case v.Phase == phases.Distribute:
		return s.Behind || trustProved(v, s) != nil
	case v.Phase == phases.Retire && s.Leaf == phases.Before: // a late member gets its leaf before it drops an anchor
		return false
	case v.Kind == Takeover: // our leaf may stay after its rollback
		return s.Behind
	case v.Phase == phases.Withdrawing && s.Leaf == phases.After: // as in the retire, the leaf comes first
		return false
	}
	return s.Behind
}

// canGiveBack reports whether the rollback of a take-over can restore the store's previous leaf.
func (s Store) canGiveBack() bool {
	switch {
	case !s.Kept: // our leaf replaced none
		return false
	case s.Stays:
		return false
	}
	return s.Gone == nil
}
