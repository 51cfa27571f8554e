package systemca

import (
	"fmt"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// This file says why a gate is closed. No decision depends on it.

// reasonOf returns the reason for which a gate waits for an identity, with the way to go on without it. A controller has none.
func (v View) reasonOf(x Identity, code cause.Code) *Reason {
	why := cause.Cause{Code: code, Name: shortName(x.Name), State: "new"}
	if isOutgoing := code == cause.MayInstallOutgoing || code == cause.TrustsOutgoing; isOutgoing != v.Phase.Undo() {
		why.State = "previous"
	}

	why.WayOn = map[Kind]cause.Code{Agent: cause.WithoutAgent, Admin: cause.WithoutAdmin}[x.Kind]
	if why.WayOn != "" {
		why.Verb, why.Except = v.Phase.ExceptionVerb(), x.Name
	}
	return &Reason{Node: x.Name, Cause: why}
}

func (x Identity) whyNotRenewed() cause.Code {
	switch {
	case x.Kind == Admin:
		return cause.AdminNotRenewed
	case x.Leaf == phases.Unknown:
		return cause.NotConnectedSince
	}
	return cause.IdentityNotRenewed
}

// gateError turns reasons into one fault, which gives the first in full and counts the others.
func gateError(reasons []Reason) error {
	first := reasons[0]
	text := strings.TrimSpace(first.Node + " " + first.Cause.Message())
	if n := len(reasons) - 1; n > 0 {
		text = fmt.Sprintf("%s (and %d more reasons)", text, n)
	}
	return fault.New(fault.Refused, "gate-"+first.Code, "%s", text).Do("%s; all reasons: `csm rotation explain --system`", first.Cause.Remedy(""))
}
