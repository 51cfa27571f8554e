package nodehealth

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/supported"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// AgentSuspended is a consequence of a copied identity, or the decision of an operator.
var AgentSuspended = health.Define(health.Kind{Type: "agent-suspended", Scope: health.Node, Severity: health.Error,
	Check: health.CheckAgents, Runbook: "identity-conflict", Causes: []*health.Kind{health.LeafExpires},
	Doc: "The identity of the agent is suspended."})

var (
	agentTooOld = health.Define(health.Kind{Type: "agent-too-old", Scope: health.Node, Severity: health.Warning, Worst: health.Error,
		Check: health.CheckAgents, StopsRenewal: true, Causes: []*health.Kind{agentAway, health.LeafExpires},
		Doc: "The controllers refuse the release that the agent last reported."})
	held = health.Define(health.Kind{Type: "held", Scope: health.Node, Severity: health.Warning, Worst: health.Error,
		Check: health.CheckFreeze, Runbook: "frozen-too-long", StopsRenewal: true,
		Causes: []*health.Kind{health.LeafExpires}, Doc: "A HOLD file stops the agent."})
	notManaged = health.Define(health.Kind{Type: "not-managed", Scope: health.Node, Severity: health.Warning,
		Worst: health.Error, Check: health.CheckAgents, StopsRenewal: true, Causes: []*health.Kind{health.LeafExpires},
		Doc: "CSM installed the node's certificate, but the agent's mode does not let it renew."})
)

// membershipProblems returns why the node takes no part at all. There is at most one reason.
func (n Facts) membershipProblems() []problem {
	switch {
	case n.Released != nil:
		by := resource.ActorName(n.Released.Actor)
		return []problem{onlyBlocking("released", n.describe("the cluster was released by %s: %s", by, n.Released.Reason).
			Do("to manage the ring again, create a cluster with another name and join its nodes to it"))}
	case n.State == pending:
		return []problem{onlyBlocking("not-joined", n.describe("no agent has joined yet").
			Fix("run the output of {} on the node", "csm cluster join-command "+n.shortName()).Via(health.AddNodes))}
	case n.State == suspended:
		return []problem{blocking(AgentSuspended.On(n.Name, "the agent is suspended: %s", n.StateReason).
			Fix("if its disk or keys may be in other hands, do not resume it: run `csm node remove "+n.shortName()+" --stolen --reason ...`. "+
				"Otherwise run {}", "csm node resume "+n.shortName()+" --reason ...").Via(health.ResumeNode))}
	case n.State == revoked:
		return []problem{onlyBlocking("agent-revoked", n.describe("the agent is revoked: %s", n.StateReason).
			Fix("if the node has left for good, `csm node delete "+n.shortName()+" --reason ...` frees its name; to use it again, run {}",
				"csm node rejoin "+n.shortName()).Via(health.RejoinNode))}
	case supported.IsTooOld(n.Agent.Version) && !n.Agent.Pushed: // the next push brings the controller's own agent
		return []problem{blocking(agentTooOld.On(n.Name, "the controllers refuse csm-agent %s, so the node's certificates are not renewed",
			n.Agent.Version).Do("upgrade csm-agent on the node to " + supported.Oldest + " or later; Cassandra needs no restart"))}
	}
	return nil
}

// stopProblems returns the freeze, and the HOLD file or mode, with which an operator stopped the node. A freeze with an end
// time is no problem.
func (n Facts) stopProblems() (out []problem) {
	if z := n.Frozen; z != nil && z.Until.IsZero() {
		out = append(out, onlyBlocking("frozen", n.describe("frozen (%s) by %s: %s", resource.Last(z.Scope), resource.ActorName(z.Actor), z.Reason).
			Fix("run {}", UnfreezeCommand(z.Scope)).Via(health.Unfreeze.On(z.Scope))))
	}

	switch {
	case n.Agent.Hold != "":
		out = append(out, blocking(held.On(n.Name, "held by a HOLD file on the node: %s", n.Agent.Hold).
			Fix("run {} on the node", "csm-agent release")))

	case n.Agent.Mode != "" && !n.isManaged():
		p := onlyBlocking("mode", notManaged.On(n.Name, "the agent is in mode %s and changes nothing", n.Agent.Mode).
			Fix("run {} on the node", "csm-agent mode manage"))
		if n.State == active && slices.ContainsFunc(n.Stores, func(s Store) bool { return s.Installed > 0 && s.Issued }) {
			p.expected = false
			p.Message += ", so it does not renew the certificate that CSM installed"
		}
		out = append(out, p)
	}
	return out
}
