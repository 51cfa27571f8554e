package systemca

import (
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
)

// Action is what the state machine does next.
type Action string

// The actions. Turn tells the next controller, or all agents, to renew.
const (
	Wait  Action = "wait"
	Turn  Action = "turn"
	Enter Action = "enter"
	Rest  Action = "rest"
)

// Decision is the next action, and the reasons that block further progress.
type Decision struct {
	Action Action
	// Next is the phase to enter. Turn is the controller that renews next, or Agents.
	Next    phases.Phase
	Turn    string
	Reasons []Reason
}

// Decide returns the next action. It is pure: the same view gives the same decision.
func (g Gates) Decide(v View) Decision {
	if v.Phase.Ended() {
		return Decision{Action: Rest}
	}
	if v.Paused {
		return Decision{Action: Wait, Reasons: []Reason{{Code: "paused", Cause: cause.Cause{Code: cause.SystemPaused}}}}
	}
	switch {
	case v.Phase == phases.Reissued:
		return Decision{Action: Wait, Reasons: append(g.Ask(StepRetire, v), Reason{Code: "by-hand", Cause: cause.Cause{Code: cause.SystemAwaitsRetire}})}
	case renewsIdentities(v.Phase):
		if d, moving := g.nextTurn(v); moving {
			return d
		}
	}
	step, next := phaseExit(v.Phase)
	if reasons := g.Ask(step, v); len(reasons) > 0 {
		return Decision{Action: Wait, Reasons: reasons}
	}
	return Decision{Action: Enter, Next: next}
}

// nextTurn gives the turn to renew to one controller at a time, then to all agents. It returns false once all have had their turn.
func (g Gates) nextTurn(v View) (Decision, bool) {
	next := Agents
	for _, x := range v.Identities {
		if x.Kind == Controller && (x.Leaf != wantedRoot(v.Phase) || x.Stray) {
			next = x.Name
			break
		}
	}
	if next == v.Turn && next == Agents {
		return Decision{}, false
	}
	if reasons := g.Ask(StepTurn, v); len(reasons) > 0 {
		return Decision{Action: Wait, Reasons: reasons}, true
	}
	if next == v.Turn {
		return Decision{Action: Wait, Reasons: []Reason{{Code: "turn", Node: next, Cause: cause.Cause{Code: cause.RenewsIdentity}}}}, true
	}
	return Decision{Action: Turn, Turn: next}, true
}

// phaseExit returns the step that ends a phase, and the phase after it.
func phaseExit(p phases.Phase) (Step, phases.Phase) {
	switch p {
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
