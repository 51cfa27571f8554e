package systemca

import (
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/rotation/phases"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Step is a transition that could lock out an identity if it happened too early.
type Step string

// The steps.
const (
	StepReissue  Step = "reissue"  // leave distribute: the new root starts to sign
	StepTurn     Step = "turn"     // the next controller renews its identity
	StepReissued Step = "reissued" // leave reissue
	StepRetire   Step = "retire"   // the old root is no longer trusted
	StepDone     Step = "done"     // end the rotation
	StepWithdraw Step = "withdraw" // rollback: the new root is no longer trusted, once no identity uses it
	StepUndone   Step = "undone"   // end the rollback
)

// Gate is one safety condition. Each has a test that fails without it.
type Gate struct {
	Code  string
	steps []Step
	check func(s Step, v View) []Reason
}

// Gates is a list of gates that are checked together.
type Gates []Gate

// Ask returns every reason against a step. No reasons means that the step is safe, as far as the state shows.
func (g Gates) Ask(s Step, v View) []Reason {
	var out []Reason
	for _, x := range g {
		if !slices.Contains(x.steps, s) {
			continue
		}
		for _, r := range x.check(s, v) {
			r.Code = x.Code
			out = append(out, r)
		}
	}
	return out
}

// Without returns the gates minus one, so that a test can show what that gate prevents.
func (g Gates) Without(code string) Gates {
	return slices.DeleteFunc(slices.Clone(g), func(x Gate) bool { return x.Code == code })
}

var allSteps = []Step{StepReissue, StepTurn, StepReissued, StepRetire, StepDone, StepWithdraw, StepUndone}

// All returns the gates in the order in which their reasons are shown.
func All() Gates {
	return Gates{
		{"frozen", allSteps, frozenGate},
		{"paused", allSteps, pausedGate},
		{"signer", []Step{StepReissue}, signerGate},
		{"controller-seen", allSteps, eachIdentity(Controller, seenGate)},
		{"controller-trusts", []Step{StepReissue, StepTurn, StepReissued, StepRetire, StepWithdraw},
			eachIdentity(Controller, controllerTrusts)},
		{"agent-trusts", []Step{StepReissue, StepRetire, StepWithdraw}, eachIdentity(Agent, agentTrusts)},
		{"controller-leaf", []Step{StepReissued, StepRetire, StepWithdraw}, eachIdentity(Controller, leafGate)},
		{"agent-leaf", []Step{StepReissued, StepRetire, StepWithdraw}, eachIdentity(Agent, leafGate)},
		{"issued", []Step{StepWithdraw}, issuedGate},
		{"administrator", []Step{StepRetire, StepWithdraw}, eachIdentity(Admin, leafGate)},
		{"used", []Step{StepRetire}, eachIdentity(Admin, usedGate)},
		{"forgotten", []Step{StepDone, StepUndone}, forgottenGate},
	}
}

// eachIdentity returns a gate that checks every identity of a kind. It skips identities with an exception, but never a controller.
func eachIdentity(k Kind, ask func(s Step, v View, x Identity) *Reason) func(Step, View) []Reason {
	return func(s Step, v View) (out []Reason) {
		for _, x := range v.Identities {
			if x.Kind != k || x.Named != "" && k != Controller {
				continue
			}
			if r := ask(s, v, x); r != nil {
				r.Node = x.Name
				out = append(out, *r)
			}
		}
		return out
	}
}

func frozenGate(_ Step, v View) []Reason {
	if v.Frozen == "" {
		return nil
	}
	return []Reason{{Message: v.Frozen, Remedy: "lift the freeze: `csm system unfreeze`"}}
}

func pausedGate(_ Step, v View) []Reason {
	if !v.Paused {
		return nil
	}
	return []Reason{{Message: "a person paused it", Remedy: "`csm rotation resume --system`"}}
}

func signerGate(_ Step, v View) []Reason {
	if v.Signer == "" {
		return nil
	}
	return []Reason{{Message: v.Signer, Remedy: "roll back and start again: `csm rotation rollback --system`"}}
}

// reachableFor is how long a controller counts as reachable after another one spoke with it. Controllers probe each other
// far more often.
const reachableFor = 20 * time.Second

func seenGate(_ Step, v View, x Identity) *Reason {
	if v.Now.Sub(x.Seen) <= reachableFor {
		return nil
	}
	text := "was seen by no other controller since this began"
	if !x.Seen.IsZero() {
		text = "was last seen by another controller " + v.Now.Sub(x.Seen).Round(time.Second).String() + " ago"
	}
	return &Reason{Message: text, Remedy: "start it; one that is gone for good: `csm system remove NAME`"}
}

func controllerTrusts(s Step, v View, x Identity) *Reason {
	if x.TrustsBefore && x.TrustsAfter {
		return nil
	}
	return &Reason{Message: "does not hold both roots in its verifier", Remedy: "it takes them from the state by itself; see its log"}
}

// agentTrusts checks that an agent trusts the root that remains. A disconnected agent does not block the reissue,
// because controllers send cross-certificates for as long as both roots are trusted. Without the old key there are none.
func agentTrusts(s Step, v View, x Identity) *Reason {
	trusts := x.TrustsAfter
	if v.Phase.Undo() {
		trusts = x.TrustsBefore
	}
	switch {
	case trusts, s == StepReissue && !x.Connected && !v.KeyLost:
		return nil
	case x.Seen.IsZero():
		return &Reason{Message: "its agent was not seen since this began", Remedy: "start it; or name it: " + exceptCommand(v, x)}
	}
	return &Reason{Message: "its agent does not hold the root that stays in its verifier",
		Remedy: "it takes it over its stream by itself; see its log"}
}

func leafGate(_ Step, v View, x Identity) *Reason {
	want := wantedRoot(v.Phase)
	if x.Leaf == want {
		return nil
	}
	r := &Reason{Message: "its identity is not of the root that stays", Remedy: "it renews by itself when its turn comes; see its log"}
	switch {
	case x.Kind == Admin:
		r.Remedy = "let its holder run `csm status`, or run `csm-controller admin add " + shortName(x.Name) +
			" --out FILE` on a controller; or name it: " + exceptCommand(v, x)
	case x.Leaf == phases.Unknown:
		r.Message, r.Remedy = "was not seen since this began", "start it"
	}
	if x.Kind == Agent {
		r.Remedy += "; or name it: " + exceptCommand(v, x)
	}
	return r
}

// issuedGate blocks on an identity if the outgoing root signed a certificate for it after its last seen leaf. The owner
// may still receive and install that certificate. An identity requests one certificate at a time, so once it presents a
// newer one it cannot install an older one.
func issuedGate(s Step, v View) (out []Reason) {
	for _, k := range []Kind{Controller, Agent} {
		out = append(out, eachIdentity(k, func(_ Step, v View, x Identity) *Reason {
			if !x.Stray || x.Leaf != wantedRoot(v.Phase) { // a wrong leaf is left to leafGate
				return nil
			}
			r := &Reason{Message: "a certificate of the root that goes was signed for it after the one that it was seen with: it may be about to take it",
				Remedy: "it renews by itself when its turn comes; see its log"}
			if k == Agent {
				r.Remedy += "; or name it: " + exceptCommand(v, x)
			}
			return r
		})(s, v)...)
	}
	return out
}

// usedGate checks that an administrator has used the replacement certificate. Issuing it is not enough: the file may
// never have reached its owner, or the owner may still pin the old root.
func usedGate(_ Step, v View, x Identity) *Reason {
	if x.Leaf != wantedRoot(v.Phase) || !x.Seen.IsZero() { // a wrong leaf is left to leafGate
		return nil
	}
	return &Reason{Message: "has not used the certificate of the root that stays",
		Remedy: "let " + shortName(x.Name) + " run `csm status` with it; or name " + shortName(x.Name) + ": " + exceptCommand(v, x)}
}

// exceptCommand returns the command with which an operator stops waiting for an identity.
func exceptCommand(v View, x Identity) string {
	verb := "resume"
	if v.Phase == phases.Reissued {
		verb = "retire"
	}
	back := ""
	if x.Kind == Agent {
		back = " (it comes back by `csm cluster join-command NODE --rejoin`)"
	}
	return fmt.Sprintf("`csm rotation %s --system --except %s --reason ...`%s", verb, x.Name, back)
}

// forgottenGate checks that no verifier still trusts the outgoing root.
func forgottenGate(_ Step, v View) (out []Reason) {
	for _, x := range v.Identities {
		holds := x.TrustsBefore
		if v.Phase.Undo() {
			holds = x.TrustsAfter
		}
		if !holds || x.Named != "" && x.Kind != Controller {
			continue
		}
		r := Reason{Node: x.Name, Message: "still holds the root that goes in its verifier",
			Remedy: "it drops it by itself when it is connected"}
		if x.Kind == Agent {
			r.Remedy += "; or name it: " + exceptCommand(v, x)
		}
		out = append(out, r)
	}
	return out
}

// gateError turns reasons into one fault, which gives the first in full and counts the others.
func gateError(reasons []Reason) error {
	first := reasons[0]
	text := first.Message
	if first.Node != "" {
		text = first.Node + " " + text
	}
	if n := len(reasons) - 1; n > 0 {
		text = fmt.Sprintf("%s (and %d more reasons)", text, n)
	}
	return fault.New(fault.Refused, "gate-"+first.Code, "%s", text).Do("%s; all reasons: `csm rotation explain --system`", first.Remedy)
}
