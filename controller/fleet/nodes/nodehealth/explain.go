package nodehealth

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// Turn names the node that must finish before this one moves. It is zero if there is none.
type Turn struct {
	Node string
	// Unproved means that the other node has moved and awaits its proof.
	Unproved bool
}

// Explain says in one sentence what the node waits for, or that it is up to date. conditions is the result of Conditions.
func (n Facts) Explain(conditions []health.Condition, turn Turn, now time.Time) string {
	if n.Restarting {
		return "Cassandra restarts as planned"
	}

	stores, stop := n.storeProblems(), n.explainStop()
	answer := cmp.Or(
		messageOf(conditions, RemovalProposed),
		firstSentence(n.membershipProblems(), isObstacle),
		n.explainAgent(),
		firstSentence(stores, func(p problem) bool { return p.Is(storeFailed) }),
		n.explainClaim(),
		firstSentence(stores, isObstacle),
		n.explainRollback(stores, stop != ""),
		n.explainTakeOver(),
		n.explainStalled(),
		n.explainIdle(conditions, now),
		stop,
		n.explainWait(conditions, turn, now),
	)

	// A Cassandra that does not serve, a freeze and a HOLD file are shown beside any other answer.
	parts := []string{cmp.Or(messageOf(conditions, CassandraStopped), messageOf(conditions, cassandraStarting)), answer}
	if (n.Frozen != nil || n.Agent.Hold != "") && answer != stop {
		if answer == messageOf(conditions, held) && n.Frozen == nil { // stop repeats it, with the remedy
			parts[1] = ""
		}
		parts = append(parts, stop)
	}
	return strings.Join(slices.Compact(slices.DeleteFunc(parts, func(s string) bool { return s == "" })), "; ")
}

func isObstacle(p problem) bool { return p.obstacle != "" }

func firstSentence(all []problem, match func(problem) bool) string {
	if i := slices.IndexFunc(all, match); i >= 0 {
		return all[i].sentence()
	}
	return ""
}

func messageOf(conditions []health.Condition, k *health.Kind) string {
	if i := slices.IndexFunc(conditions, func(c health.Condition) bool { return c.Is(k) }); i >= 0 {
		return conditions[i].Message
	}
	return ""
}

func firstMessage(conditions []health.Condition) string {
	if len(conditions) == 0 {
		return ""
	}
	return conditions[0].Message
}

func (n Facts) explainAgent() string {
	switch away := n.Claim == nil && !n.Agent.Connected; {
	case n.Agent.Pushed && len(n.Stores) > 0:
		return ""
	case away && n.Agent.Transition.IsZero():
		return "the agent has joined and has not connected yet"
	case away && n.Agent.Orphaned:
		return n.Agent.Controller + ", which held the agent's stream, does not answer, " +
			"and the agent has not come to another controller: files stay as they are"
	case away:
		return "the agent has been disconnected since " + duration.FormatTime(n.Agent.Transition) + ": files stay as they are"
	case len(n.Stores) == 0:
		return "the agent has found no keystore; `csm cluster readiness` says why"
	}
	return ""
}

func (n Facts) explainClaim() string {
	c := n.Claim
	if c == nil {
		return ""
	}

	text := fmt.Sprintf("changing store %s since %s, at most until %s", c.Store, duration.FormatTime(c.Opened), duration.FormatTime(c.Expires))
	if !c.ReloadBy.IsZero() {
		text += ": its files are written and wait for Cassandra's own look at them, at most until " + duration.FormatTime(c.ReloadBy)
	}
	return text
}

func (n Facts) explainRollback(stores []problem, stopped bool) string {
	for _, p := range stores {
		if !p.Is(storeRolledBack) {
			continue
		}
		if stopped || slices.ContainsFunc(n.Stores, func(s Store) bool { return s.ID == p.store && s.Planned }) {
			return p.Message
		}
		return p.Message + "; the agent tries again after a pause that doubles"
	}
	return ""
}

// explainTakeOver describes a store that trusts our anchors and waits for its turn in the take-over.
func (n Facts) explainTakeOver() string {
	if slices.ContainsFunc(n.Stores, func(s Store) bool { return s.Foreign && s.Installed >= s.Generation }) {
		return trustsBoth
	}
	return ""
}

// explainStalled describes a store that will not be renewed. Once it waits for an order, explainWait describes it.
func (n Facts) explainStalled() string {
	for _, s := range n.Stores {
		if s.Stalled != "" && s.OrderedFrom == "" {
			return "store " + s.ID + " is not renewed: " + s.Stalled
		}
	}
	return ""
}

// hasPendingMove reports whether a store has a pending move or is due for renewal.
func (n Facts) hasPendingMove(now time.Time) bool {
	return slices.ContainsFunc(n.Stores, func(s Store) bool {
		return s.Installed < s.Generation || !s.RenewAt.IsZero() && !now.Before(s.RenewAt)
	})
}

// AllWell explains a node that needs nothing. Scripts compare with it.
const AllWell = "as it should be"

func (n Facts) explainIdle(conditions []health.Condition, now time.Time) string {
	switch proved := !slices.ContainsFunc(n.Stores, func(s Store) bool { return s.State != "proven" }); {
	case n.hasPendingMove(now):
		return ""
	case proved && n.Running && !n.Agent.Connected:
		return cmp.Or(firstMessage(conditions), "as it should be at the last push")
	case proved && n.Running:
		return cmp.Or(firstMessage(conditions), AllWell)
	case proved:
		return cmp.Or(firstMessage(conditions), "Cassandra was not running at the agent's last report")
	case !n.Running:
		return "installed; proved when Cassandra runs"
	}
	return ""
}

func (n Facts) explainStop() string {
	if z := n.Frozen; z != nil && !z.Until.IsZero() {
		return fmt.Sprintf("frozen (%s) until %s by %s: %s", resource.Last(z.Scope), duration.FormatTime(z.Until), resource.ActorName(z.Actor), z.Reason)
	}
	return firstSentence(n.stopProblems(), isObstacle)
}

func (n Facts) explainPush() string {
	if !n.Agent.Pushed || n.Agent.Connected {
		return ""
	}
	return health.Qualify(n.Name, "waits for a push over SSH; see `csm node push list`")
}

// explainWait describes a node that nothing blocks.
func (n Facts) explainWait(conditions []health.Condition, turn Turn, now time.Time) string {
	refused := slices.IndexFunc(n.Stores, func(s Store) bool { return s.Failure.Outcome == "refused" })
	ordered := slices.IndexFunc(n.Stores, func(s Store) bool { return s.OrderedFrom != "" })
	switch {
	case n.explainPush() != "":
		return n.explainPush()
	case ordered >= 0:
		return health.Qualify(n.Name, fmt.Sprintf("waits for a certificate from %[1]s; see `csm ca orders %[1]s`", n.Stores[ordered].OrderedFrom))
	case turn.Unproved:
		return "waits for " + resource.Short(turn.Node) + ", whose new files no handshake has proved yet"
	case turn.Node != "":
		return "waits for " + resource.Short(turn.Node) + ", which is changing its stores"
	case refused >= 0:
		s := n.Stores[refused]
		return fmt.Sprintf("its agent refused to change store %s at %s, and will retry: %s",
			s.ID, duration.FormatTime(s.Failure.Time), s.Failure.Detail)
	case !n.hasPendingMove(now):
		return cmp.Or(firstMessage(conditions), "installed; a neighbour has not proved it yet")
	}
	return "waiting for its agent to begin"
}
