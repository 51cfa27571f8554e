package systemca

import (
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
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
	return []Reason{{Cause: cause.Cause{Code: cause.SystemFrozen, Detail: v.Frozen}}}
}

func pausedGate(_ Step, v View) []Reason {
	if !v.Paused {
		return nil
	}
	return []Reason{{Cause: cause.Cause{Code: cause.SystemPaused}}}
}

// signerGate blocks a new root that cannot sign, or that is about to expire. Every identity would have to be replaced again.
func signerGate(_ Step, v View) []Reason {
	if v.Signer == "" {
		return nil
	}
	return []Reason{{Cause: cause.Cause{Code: cause.SystemCannotSign, Detail: v.Signer}}}
}

// reachableFor is how long a controller counts as reachable after another one spoke with it. Controllers probe each other
// far more often.
const reachableFor = 20 * time.Second

// seenGate blocks every step while a controller is silent. It could miss the new root, and then be unable to rejoin the quorum.
func seenGate(_ Step, v View, x Identity) *Reason {
	if v.Now.Sub(x.Seen) <= reachableFor {
		return nil
	}
	return v.reasonOf(x, cause.ControllerUnseen)
}

// controllerTrusts requires that a controller trusts both roots. Controllers renew one at a time, so their identities come from
// both. One that lacks a root could refuse its peers, and the quorum could be lost.
func controllerTrusts(s Step, v View, x Identity) *Reason {
	if x.TrustsBefore && x.TrustsAfter {
		return nil
	}
	return v.reasonOf(x, cause.LacksBothRoots)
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
		return v.reasonOf(x, cause.NotConnectedSince)
	}
	return v.reasonOf(x, cause.LacksRoot)
}

// leafGate requires that an identity has a leaf of the root that remains. With a leaf of the outgoing root, its owner would be
// locked out once that root is withdrawn.
func leafGate(_ Step, v View, x Identity) *Reason {
	want := wantedRoot(v.Phase)
	if x.Leaf == want {
		return nil
	}
	return v.reasonOf(x, x.whyNotRenewed())
}

// issuedGate blocks a rollback on an identity if the outgoing root signed a certificate for it after its last seen leaf. The reply
// may be delayed. Its owner could install it after that root was withdrawn, and would be locked out.
//
// Checking only the newest certificate is not enough: since the last sighting, an identity may have installed another leaf, whose
// successor was signed and lost. An identity requests one certificate at a time, so once it presents a newer one it cannot install
// an older one. For that reason the way forward needs no such gate: the next certificate comes from the root that stays.
func issuedGate(s Step, v View) (out []Reason) {
	for _, k := range []Kind{Controller, Agent} {
		out = append(out, eachIdentity(k, func(_ Step, v View, x Identity) *Reason {
			if !x.Stray || x.Leaf != wantedRoot(v.Phase) { // a wrong leaf is left to leafGate
				return nil
			}
			return v.reasonOf(x, cause.MayInstallOutgoing)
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
	return v.reasonOf(x, cause.IdentityUnused)
}

// forgottenGate checks that no verifier still trusts the outgoing root. The holder of that root's key could pose as a controller to
// it.
func forgottenGate(_ Step, v View) (out []Reason) {
	for _, x := range v.Identities {
		holds := x.TrustsBefore
		if v.Phase.Undo() {
			holds = x.TrustsAfter
		}
		if !holds || x.Named != "" && x.Kind != Controller {
			continue
		}
		out = append(out, *v.reasonOf(x, cause.TrustsOutgoing))
	}
	return out
}
