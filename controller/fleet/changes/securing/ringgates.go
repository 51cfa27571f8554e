package securing

import (
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// unfitNodes holds a step for each subject whose agent cannot carry it out, or whose Cassandra is stopped. A pass may begin without
// a node that is down, and so may any pass of the way back. Otherwise one such node would keep all others from being prepared.
func (s step) unfitNodes() (out []Reason) {
	if s.at == beforePass && s.Back {
		return nil
	}

	for _, m := range s.subjects {
		if s.at != beforePass || !s.isDown(m.node) {
			out = append(out, unfitReasons(s.node(m.node))...)
		}
	}
	return out
}

// unfitReasons returns why a node cannot take a step now.
func unfitReasons(n *storeupdate.NodeStatus) []Reason {
	code, why := "agent", cause.Cause{Detail: rollout.WhyUnable(*n)}
	switch {
	case n.Mode != "manage":
		why.Code = cause.NotManaged
	case !n.Connected:
		why.Code = cause.Disconnected
	case why.Detail != "":
		why.Code = cause.AgentHeld
	case n.Migration == nil:
		why.Code = cause.YAMLUnread
	case n.Migration.Problem != "":
		code, why.Code, why.Detail = "node-problem", cause.NodeProblem, n.Migration.Problem
	case !n.Running:
		code, why.Code = "not-running", cause.NotRunning
	default:
		return nil
	}
	return []Reason{rollout.NodeReason(code, n.Node, why)}
}

func (s step) frozenNodes() (out []Reason) {
	for _, m := range s.subjects {
		if freeze := s.frozen[m.node]; freeze != "" {
			out = append(out, rollout.NodeReason("frozen", m.node, cause.Cause{Code: cause.NodeProblem, Detail: freeze}))
		}
	}
	return out
}

// weakerFiles holds a restart that would load a cassandra.yaml which has lost a protection. CSM's own restart would reopen the node.
func (s step) weakerFiles() (out []Reason) {
	for _, m := range s.subjects {
		out = append(out, s.weakeningReasons(s.facts, m)...)
	}
	return out
}

// unpreparedNodes holds a restart until the node has the cassandra.yaml and the stores of this pass. An earlier restart would load
// the previous settings, or name stores that do not exist yet.
func (s step) unpreparedNodes() (out []Reason) {
	for _, m := range s.subjects {
		n := s.node(m.node)

		switch phase := phaseOf(m, n); {
		case phase == agentv1.StepPhase_STEP_PHASE_READY:
		case phase == agentv1.StepPhase_STEP_PHASE_EDITING && !n.Migration.ManageYaml:
			var lines []string
			for _, c := range s.missingChanges(m, n) {
				lines = append(lines, c.String())
			}
			out = append(out, Reason{Code: "edit-by-hand", Node: m.node, NeedsPerson: true,
				Cause: cause.Cause{Code: cause.EditByHand, Node: m.node, Detail: strings.Join(lines, "; ")}})
		case phase != agentv1.StepPhase_STEP_PHASE_UNSPECIFIED:
			out = append(out, rollout.NodeReason("preparing", m.node, cause.Cause{Code: cause.Preparing, Detail: n.Migration.Detail}))
		default:
			out = append(out, rollout.NodeReason("preparing", m.node, cause.Cause{Code: cause.Preparing}))
		}
	}
	return out
}

// membersWithoutAgent holds a step while the ring has a member that CSM cannot change. That member would keep its settings, and lose
// its links once the others dial with TLS or stop accepting it. The way back may begin as long as the nodes keep dialling with TLS,
// which any member accepts.
func (s step) membersWithoutAgent() []Reason {
	givesUpTLS := s.to < nodeconfig.Encrypt
	beginsWayBack := s.at == beforePass && s.Back
	if beginsWayBack && !givesUpTLS {
		return nil
	}
	return s.withoutAgent
}

// unsettledRing has the gates that migrations share with rollouts: a member is down, joins or renews, or the cluster is frozen. A
// restart beside a member that is down could take a second replica away, and so fail quorum queries. An excused member holds
// nothing, because the step costs no more with that member down.
func (s step) unsettledRing() (out []Reason) {
	for _, x := range s.rolloutGates {
		isExcused := s.excused[x.Node] && slices.Contains(causedByADownNode, x.Code)
		isSeenDown := x.Code == memberDown && s.isMissing(x.Node)
		isJustBack := isSeenDown && s.hasJustRestarted(s.facts, x.Node)
		if isJustBack && s.awaitsFirstAnswers() {
			x = checkingReason
		}

		if !isExcused && !slices.Contains(out, x) {
			out = append(out, x)
		}
	}
	return out
}

// causedByADownNode holds the codes of the gates that close because their node is down.
var causedByADownNode = []string{memberDown, agentAway, "other-moves", "other-unproved"}

// awaitsFirstAnswers reports whether some reports are still from before the last restart ended.
func (s step) awaitsFirstAnswers() bool { return s.Asked <= s.Progress && !s.allAnswered(s.HealthSeq) }

func (s step) closedWindow() []Reason { return s.window }

// unplannedOutages holds the restarts in a data centre that has lost its third node, because the plan has promised a quorum there.
func (s step) unplannedOutages() []Reason {
	at := slices.IndexFunc(s.subjects, s.hasLostQuorum)
	if at < 0 {
		return nil
	}

	return []Reason{{Code: "outage-unplanned", NeedsPerson: true, Cause: cause.Cause{Code: cause.QuorumLost, Name: s.datacenterName(s.subjects[at])}}}
}

// oldAnswers holds a step that rests on the agents' lists of clients or links. The way back rests on what each member runs, which a
// restored state does not know until they have answered.
func (s step) oldAnswers() []Reason {
	if s.needsAnswers() && !s.hasNewAnswers(s.facts) {
		return []Reason{checkingReason}
	}
	return nil
}

func (s step) needsAnswers() bool {
	if s.watch != nil && !s.watch.isPassive {
		return true
	}
	if s.at != beforePass {
		return false
	}
	if s.Back {
		return true
	}
	return s.tightensLinks() && s.to > nodeconfig.Accept
}

// unhealthyRing holds a restart while an agent reports a member that is down, a failed quorum read or a stream. It counts only the
// answers since the last restart, because an older answer cannot show that this restart has harmed the ring.
func (s step) unhealthyRing() []Reason {
	if s.at == beforeRestart && s.asksWitnesses() {
		return s.witnessReasons()
	}
	if !s.hasRecentRequest(s.facts) {
		return []Reason{checkingReason}
	}

	// Two answers are enough for a reload. A restart waits for all of them, because any member may have begun a repair.
	out := s.holdsSince(s.HealthSeq)
	if len(out) == 0 && !s.allAnswered(s.HealthSeq) {
		return []Reason{checkingReason}
	}
	return out
}

// holdsSince returns what the answers to some health requests, and to all later ones, have against the step.
func (s step) holdsSince(looks ...uint64) (out []Reason) {
	for _, seq := range looks {
		weighed := s.health.Weigh(ring.Need{HealthSeq: seq, Excused: s.excused})
		for _, m := range s.subjects {
			for _, h := range weighed.Holds(m.node) {
				x := Reason{Code: h.Code, Cause: h.Cause}
				if h.Code == "health-unknown" {
					x = checkingReason
				}
				if !slices.Contains(out, x) {
					out = append(out, x)
				}
			}
		}
	}
	return out
}
