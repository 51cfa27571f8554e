package rotation

import (
	"cmp"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
)

// This file says why a gate is closed. No decision depends on it.

// reason returns a reason about the member, without its gate.
func (m Member) reason(why cause.Cause) *Reason {
	why.Node, why.Name = m.Node, m.Name
	return &Reason{Node: m.Name, Cause: why}
}

func (m Member) whyPassive() cause.Cause {
	if m.isRevoked {
		return cause.Cause{Code: cause.RevokedButUp}
	}
	return cause.Cause{Code: cause.AgentPassive}
}

func (m Member) whyNotUp() cause.Cause {
	switch {
	case m.State != "unknown":
		return cause.Cause{Code: cause.Down}
	case m.Liveness == nodehealth.Running:
		return cause.Cause{Code: cause.RunsUnconfirmed}
	}
	return cause.Cause{Code: cause.NotSeenUp}
}

func (m Member) whyUnsettled() cause.Cause {
	if m.State == "unknown" {
		return cause.Cause{Code: cause.RingStateUnknown}
	}
	return cause.Cause{Code: cause.Unsettled, State: m.State}
}

func (m Member) whyNoStores() cause.Cause {
	if m.Node == "" {
		return cause.Cause{Code: cause.NoStores, Case: cause.NeverJoined}
	}
	return cause.Cause{Code: cause.NoStores}
}

func (p Port) whyUnproved() *cause.Cause {
	if p.Marker || p.ByReload {
		return &cause.Cause{Code: cause.ReloadUnverified, Port: p.Name}
	}
	return &cause.Cause{Code: cause.TrustUnverified, Port: p.Name}
}

// The obstacles of the gate links.
const (
	linksFailed    = "links-not-closed"
	linksByRestart = "links-need-restart"
	linksAgentAway = "links-agent-away"
)

// linksReason says why a member may have old connections, and whether only an operator can end them.
func (m Member) linksReason(v View) *Reason {
	r := m.reason(cause.Cause{Code: cause.OldLinks, Count: m.OldLinks, Detail: m.Links})
	if m.OldLinks <= 0 {
		r.Cause.Code, r.Cause.Count = cause.LinksUnknown, 0
	} else if v.Phase == phases.Reissued && m.closing.followsOrders && !v.ByRestart && !m.closing.isUncuttable {
		r.Cause.Code = cause.NotRedialled
	}

	switch why := &r.Cause; {
	case m.OldLinks < 0:
		r.Except, why.Case, why.Verb, why.Except = exceptLinks, cause.LinksUnlisted, v.Phase.ExceptionVerb(), exceptLinks
	case m.Cycling && m.Liveness == nodehealth.Unreachable:
		r.Obstacle, why.Case, why.Detail = linksAgentAway, cause.CloserAway, "its agent is not connected"
	case !m.Up:
		why.Case = cause.CloserDown
	case v.ByRestart:
		r.Obstacle, why.Case = linksByRestart, cause.ClosedByHand
	case m.closing.isUncuttable:
		r.Obstacle, why.Case = linksByRestart, cause.CannotClose
	case m.closing.hasFailed:
		r.Obstacle, why.Case = linksFailed, cause.ClosingFailed
	case m.Links != "" && !m.Cycling:
		r.Obstacle, why.Case = linksFailed, cause.ClosingStopped
	}
	return r
}

// reason returns a reason that waits for the client, with the exception that ends the wait.
func (c Client) reason(code cause.Code, phase phases.Phase) Reason {
	why := cause.Cause{Code: code, Detail: c.describe(), Verb: phase.ExceptionVerb(), Except: c.Name}
	if c.Name == exceptUnseen {
		why.Case = cause.ClientsUnseen
	}
	if c.Name == exceptUnseen && code != cause.CanaryWaits {
		why.Code = cause.AllMayLoseAccess
	}
	return Reason{Node: c.Name, Except: c.Name, Cause: why}
}

// describe has the words for readers. Detail is part of a plan's hash, so its words cannot change.
func (c Client) describe() string {
	if c.cause.Code == "" {
		return c.Detail
	}
	return c.cause.Message()
}

// describeClients must run after the plan's hash is computed.
func describeClients(clients []PlanClient) {
	for i, c := range clients {
		clients[i].Detail = Client{Detail: c.Detail, cause: c.cause}.describe()
	}
}

// whyUnknown explains a node's incomplete list of clients.
func whyUnknown(l ring.Look) cause.Cause {
	if l.Time.IsZero() {
		return cause.Cause{Code: cause.ClientsUnknown, Detail: "no report has arrived yet"}
	}
	if l.Unseen == "" && !l.Truncated {
		return cause.Cause{Code: cause.ConnectTimesUnknown, Detail: l.FreshUnseen}
	}
	return cause.Cause{Code: cause.ClientsUnknown, Detail: cmp.Or(l.Unseen, "there are more than an agent can report")}
}

// putLinkObstaclesFirst puts the members that need an operator before those that only wait for their turn.
func putLinkObstaclesFirst(reasons []Reason) {
	next := slices.IndexFunc(reasons, func(r Reason) bool { return r.Code == "links" })
	for i, r := range reasons {
		if r.Code == "links" && r.Obstacle != "" {
			reasons[next], reasons[i] = r, reasons[next]
			next++
		}
	}
}
