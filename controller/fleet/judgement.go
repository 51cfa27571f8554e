package fleet

import (
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/record"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// All checks of a node's health are in this file. Node lists, `csm why`, status, the doctor, monitoring checks and
// metrics show the same conditions.

// maxAgentAbsence is how long an agent may be without a stream. A restart or a switch to another controller takes less.
const maxAgentAbsence = 40 * time.Second

// A judgement checks a node for one kind of problem. It is pure.
type judgement func(n Node, now time.Time) []Condition

var judgements = []judgement{judgeIdentity, judgeAgent, judgeMode, judgeStore, judgeLeaf, judgeObstacles, judgeFinding}

// judgeNode lists the problems of a node. A node that was removed on purpose has none.
func judgeNode(n Node, now time.Time) (out []Condition) {
	if n.State == record.Revoked {
		return nil
	}
	for _, j := range judgements {
		out = append(out, j(n, now)...)
	}
	if s, overdue := n.overdueStore(now); overdue {
		for i, c := range out {
			if slices.Contains(stopsRenewal, c.Type) || n.blockedBy(c.Type) {
				out[i].Severity = health.Error
				out[i].Message += "; renewal is overdue, and the certificate is valid until " + s.NotAfter.UTC().Format(time.RFC3339)
			}
		}
	}
	return out
}

// stopsRenewal lists the warnings that end in an outage if they last. They become errors once a renewal is overdue.
var stopsRenewal = []string{"agent-away", "held", "not-managed", "gave-up", "move-refused", NamesRequired}

func (n Node) blockedBy(finding string) bool {
	return slices.ContainsFunc(n.Instance.Findings, func(f Finding) bool { return f.Blocks && f.Code == finding })
}

func (s Store) times() health.Leaf { return health.Leaf{RenewAt: s.RenewAt, NotAfter: s.NotAfter} }

func (n Node) overdueStore(now time.Time) (Store, bool) {
	for _, s := range n.Stores {
		if at := s.times().OverdueAt(); !at.IsZero() && !now.Before(at) {
			return s, true
		}
	}
	return Store{}, false
}

// sortWorstFirst sorts conditions by severity. The sort is stable.
func sortWorstFirst(cs []Condition) {
	rank := map[string]int{"error": 0, "warning": 1, "info": 2}
	slices.SortStableFunc(cs, func(a, b Condition) int { return rank[a.Severity] - rank[b.Severity] })
}

func (n Node) newCondition(kind, severity, remedy, format string, args ...any) Condition {
	return Condition{Type: kind, Severity: severity, Resource: n.Name, Message: fmt.Sprintf(format, args...), Remedy: remedy}
}

func judgeIdentity(n Node, _ time.Time) []Condition {
	if n.State != record.Suspended {
		return nil
	}
	return []Condition{n.newCondition("agent-suspended", "error",
		"`csm node get "+resource.Short(n.Name)+"` shows why; then `csm node resume "+resource.Short(n.Name)+" --reason ...`",
		"the agent is suspended: %s", n.StateReason)}
}

func judgeAgent(n Node, now time.Time) []Condition {
	if n.State != record.Active || n.Agent.Connected || n.Claim != nil || n.Agent.Pushed { // package push reports failed pushes
		return nil
	}
	since := n.Agent.Transition
	if since.IsZero() {
		since = n.Agent.Joined
	}
	if now.Sub(since) < maxAgentAbsence {
		return nil
	}
	c := n.newCondition("agent-away", "warning",
		"run `csm-agent doctor` on the node: it names a stopped service, a wrong address, port or pin in agent.yaml, and a clock that is off",
		"no controller hears the agent since %s; its certificates are not renewed", since.UTC().Format(time.RFC3339))
	c.Since = since
	return []Condition{c}
}

// judgeMode reports a node that is held, or that has a CSM certificate which its agent no longer renews.
func judgeMode(n Node, _ time.Time) []Condition {
	if n.Agent.Hold != "" {
		return []Condition{n.newCondition("held", "warning", "run `csm-agent release` on the node when the agent may act again",
			"a HOLD file stops the agent: %s", n.Agent.Hold)}
	}
	if n.State != record.Active || n.Agent.Mode == "" || n.Agent.Mode == "manage" {
		return nil
	}
	for _, s := range n.Stores {
		if s.Installed > 0 && s.Wanted != "" {
			return []Condition{n.newCondition("not-managed", "warning",
				"set `mode: manage` in the node's agent.yaml and restart csm-agent, or remove the node with `csm node remove "+
					resource.Short(n.Name)+" --reason ...`",
				"CSM installed the certificate of store %s, but the agent is in mode %s and does not renew it",
				resource.Last(s.Name), n.Agent.Mode)}
		}
	}
	return nil
}

func judgeStore(n Node, _ time.Time) (out []Condition) {
	for _, s := range n.Stores {
		store := resource.Last(s.Name)
		switch detail, rolledBack := n.rolledBack(s); {
		case s.State == "failed":
			out = append(out, n.newCondition("store-failed", "error", "run `csm-agent doctor` on the node, then `csm node renew "+
				resource.Short(n.Name)+"`", "the agent could neither install nor restore store %s: %s", store, s.Detail))
		case s.State == "contested":
			out = append(out, n.newCondition("store-contested", "error",
				"stop the other tool, then run `csm-agent release` on the node", "another tool writes store %s: %s", store, s.Detail))
		case rolledBack:
			out = append(out, n.newCondition("store-rolled-back", "warning",
				"`csm why "+resource.Short(n.Name)+"` shows the cause and what follows",
				"the last install of store %s was rolled back: %s", store, detail))
		}
		if s.Revoked {
			out = append(out, n.newCondition("leaf-revoked", "error", "`csm node renew "+resource.Short(n.Name)+"` replaces it",
				"store %s still holds a certificate that was revoked", store))
		}
	}
	return out
}

// judgeLeaf reports certificates that expire soon.
func judgeLeaf(n Node, now time.Time) (out []Condition) {
	for _, s := range n.Stores {
		left := s.NotAfter.Sub(now)
		if !s.times().ExpiresWithin(health.LeafWarning, now) {
			continue
		}
		severity, message := "warning", "the certificate of store %s expires at %s and was not renewed in time"
		if left <= health.LeafError {
			severity = "error"
		}
		if left <= 0 {
			message = "the certificate of store %s expired at %s: do NOT restart Cassandra on this node"
		}
		out = append(out, n.newCondition(health.LeafExpires, severity,
			"`csm why "+resource.Short(n.Name)+"` says why; `csm node renew "+resource.Short(n.Name)+"` tries now", message,
			resource.Last(s.Name), s.NotAfter.UTC().Format(time.RFC3339)))
	}
	return out
}

// judgeFinding reports the errors that the agent found in cassandra.yaml, agent.yaml, the stores or the disk.
func judgeFinding(n Node, _ time.Time) (out []Condition) {
	for _, f := range n.Instance.Findings {
		if f.Blocks && n.Agent.Mode == "manage" {
			f.Severity, f.Message = "error", f.Message+"; the agent renews nothing in that store until this is corrected"
		}
		if f.Severity == "error" {
			at := len(out)
			if f.Code == "restart-fails" { // one-line views show only the first, and this one prevents an outage
				at = 0
			}
			out = slices.Insert(out, at, n.newCondition(f.Code, "warning", f.Remedy, "%s", f.Message))
		}
	}
	return out
}
