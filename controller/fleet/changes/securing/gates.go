package securing

import (
	"slices"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// A moment is a kind of step. Each restart passes the gates of beforeEdit and beforeRestart in one decision.
type moment uint8

const (
	beforePass moment = 1 << iota
	beforeEdit
	beforeRestart
	beforePatch
	beforeRetire
)

// A step is what a run wants to do next.
type step struct {
	*run
	facts
	at moment
	// subjects are the members that go from one level to another.
	subjects []*member
	from, to int
	// impact is what that does to clients. watch is nil unless the step needs their lists.
	impact clientImpact
	watch  *watch
	// excused are the nodes that need not be up for it.
	excused map[string]bool
}

// A gate holds a step for as long as it returns reasons. It changes nothing.
type gate struct {
	at    moment
	judge func(step) []Reason
	// ofRing marks a gate that cannot open while a node is cut off, and so does not hold the restart that mends this.
	ofRing bool
	// isLast marks a gate that is judged only when all others are open, because it needs new answers from the agents.
	isLast bool
}

var gates = []gate{
	// The nodes that restart.
	{at: beforePass | beforeRestart | beforePatch, judge: step.unfitNodes},
	{at: beforeRestart | beforePatch, judge: step.frozenNodes},
	{at: beforeRestart, judge: step.weakerFiles},

	// Their links.
	{at: beforePass, judge: step.unfinishedAdoption},
	{at: beforePass, judge: step.failedHandshakes},
	{at: beforePass, judge: step.unknownLinks},
	{at: beforePass | beforeRestart | beforePatch, judge: step.plaintextLinks},
	{at: beforePass | beforeRestart | beforePatch, judge: step.lostLinks, ofRing: true},

	// Their clients. A node that crashes starts with its edited file, so these gates hold the edit.
	{at: beforePass | beforeEdit | beforePatch, judge: step.jmxUsers},
	{at: beforePass | beforeEdit | beforePatch, judge: step.refusedClients},
	{at: beforePass | beforeEdit | beforeRetire, judge: step.stoppedBackups},
	{at: beforeEdit | beforePatch, judge: step.rolesWithoutRights},
	{at: beforeEdit, judge: step.clientsWithoutCanary},
	{at: beforeEdit, judge: step.wrongPasswords},
	{at: beforePatch, judge: step.unconfirmedClients},
	{at: beforeRetire, judge: step.defaultRoleUsers},
	{at: beforePass | beforeEdit | beforePatch | beforeRetire, judge: step.briefClients},
	{at: beforePass | beforeEdit | beforePatch | beforeRetire, judge: step.unwatchedClients},

	// The rest of the ring.
	{at: beforePass | beforeRestart | beforePatch, judge: step.membersWithoutAgent, ofRing: true},
	{at: beforeRestart | beforePatch, judge: step.unsettledRing, ofRing: true},
	{at: beforeRestart | beforePatch, judge: step.unplannedOutages, ofRing: true},
	{at: beforeRestart | beforePatch, judge: step.unnamedOutages, ofRing: true},
	{at: beforeRestart, judge: step.unpreparedNodes}, // after the ring, because a condition names the first reason
	{at: beforeRestart | beforePatch, judge: step.closedWindow},
	{at: beforePass | beforeEdit | beforeRetire, judge: step.oldAnswers, isLast: true},
	{at: beforeRestart | beforePatch, judge: step.unhealthyRing, ofRing: true, isLast: true},
	{at: beforeRestart | beforePatch, judge: step.unreadKeyspaces, ofRing: true, isLast: true},
	{at: beforeRestart | beforePatch, judge: step.lostLogins, ofRing: true, isLast: true},
	{at: beforeRestart, judge: step.pendingHints, ofRing: true, isLast: true},
	{at: beforeRestart | beforePatch, judge: step.runningRepairs, ofRing: true, isLast: true},
}

// stepTo describes the beginning of the pass that leads to a level.
func (r *run) stepTo(f facts, level int) step {
	return r.newStep(f, beforePass, r.members, r.Level, level)
}

// stepOf describes a step of some members within the current pass.
func (r *run) stepOf(f facts, at moment, members []*member) step {
	return r.newStep(f, at, members, r.previousLevel(), r.Level)
}

func (r *run) newStep(f facts, at moment, members []*member, from, to int) step {
	s := step{run: r, facts: f, at: at, subjects: members, from: from, to: to}
	s.impact = r.impactOnClients(s.changing(), from, to)

	if at&(beforeEdit|beforeRestart) != 0 {
		s.excused = r.excusedFor(f, members)
	}

	s.watch = s.planWatch()
	return s
}

// changing returns the subjects that get other settings. Within a pass, a node may only restart once more.
func (s step) changing() []*member {
	if s.at == beforePass {
		return s.subjects
	}
	return slices.DeleteFunc(slices.Clone(s.subjects), func(m *member) bool {
		return nodeconfig.Same(runningSettings(s.node(m.node)), s.settingsAt(m, s.to))
	})
}

// try notes in the run what the agents have watched for the step, and returns why the step must wait.
func (s step) try() []Reason {
	s.keepWatch()
	waits := s.judge()
	s.noteRepairWait(waits)
	return waits
}

// judge returns the reasons of the gates that are closed.
func (s step) judge() (out []Reason) {
	isMending := s.at == beforeRestart && s.isCutOff(s.facts, s.subjects[0])

	for _, g := range gates {
		switch {
		case g.at&s.at == 0:
		case g.ofRing && isMending:
		case g.isLast && len(out) > 0:
		default:
			out = append(out, g.judge(s)...)
		}
	}
	return out
}
