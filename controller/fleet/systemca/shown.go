package systemca

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/wording"
)

// worded returns the gates' reasons as readers see them.
func (v View) worded(reasons []Reason) []Reason {
	identities := make(map[string]Identity, len(v.Identities))
	for _, x := range v.Identities {
		identities[x.Name] = x
	}

	out := slices.Clone(reasons)
	for i := range out {
		if x, found := identities[out[i].Node]; found {
			v.word(&out[i], x)
		}
	}
	return rollout.Worded("", out)
}

func (v View) word(r *Reason, x Identity) {
	code, remedy := x.explain(r.Code)
	if code == wording.AsStored {
		return
	}

	r.Shown = wording.Message{Code: code, Stays: "new", Goes: "previous"}
	if v.Phase.Undo() {
		r.Shown.Stays, r.Shown.Goes = r.Shown.Goes, r.Shown.Stays
	}

	r.Remedy = remedy
	if x.Kind != Controller {
		r.Remedy += "; or continue without it: " + exceptCommand(v, x)
	}
}

// explain says why the identity closes a gate.
func (x Identity) explain(gate string) (code wording.Code, remedy string) {
	const wait = "wait; if this lasts, read its log"

	switch gate {
	case "controller-seen":
		return wording.ControllerUnseen, "start it, or remove it if it is lost: `csm system remove " + shortName(x.Name) +
			" --reason ... --dry-run`"
	case "controller-trusts":
		return wording.LacksBothRoots, wait
	case "agent-trusts":
		if x.Seen.IsZero() {
			return wording.NotConnectedSince, "start it"
		}
		return wording.LacksRoot, wait
	case "controller-leaf", "agent-leaf":
		if x.Leaf == phases.Unknown {
			return wording.NotConnectedSince, "start it"
		}
		return wording.IdentityNotRenewed, wait
	case "administrator":
		return wording.IdentityNotRenewed,
			"ask its holder to run `csm status`, or run `csm-controller admin add " + shortName(x.Name) + " --out FILE` on a controller"
	case "used":
		return wording.IdentityUnused, "ask " + shortName(x.Name) + " to run `csm status` with it"
	case "issued":
		return wording.MayInstallOutgoing, wait
	case "forgotten":
		return wording.TrustsOutgoing, "wait until it has connected"
	case "turn":
		return wording.RenewsIdentity, wait
	}
	return wording.AsStored, ""
}
