package migration

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/move"
	"github.com/cassandra-security-manager/csm/controller/fleet/ring"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

const (
	// leaveFor is how long an agent may act on its leave to restart. After that the ring's health must be checked again.
	leaveFor = time.Minute
	// leaveSlack allows for the report of an agent that began at the last moment.
	leaveSlack = 30 * time.Second
	// minLookPause is the shortest pause between two health requests. It grows to ring.LookAgain while nothing moves.
	minLookPause = time.Second
	// lookValid is how long the answers to a health request count.
	lookValid = 2 * ring.LookAgain
)

// advance takes the run as far as the facts allow, and returns what it then waits for. It changes only the run, so readers
// call it on their copy to explain a migration and to see whether a command is due.
func (r *run) advance(f facts) []Reason {
	if r.Ended != 0 {
		return nil
	}
	r.followMembership(f)
	r.noteReports(f)
	busy := r.restarting(f)
	switch {
	case r.State == Paused:
		return append([]Reason{{Code: Paused, Message: "paused: " + r.Note, Remedy: "`csm migration resume`"}}, busy...)
	case r.State == Halted:
		return append([]Reason{{Code: Halted, Message: "halted: " + r.Note,
			Remedy: "correct the cause, then `csm migration resume`; or `csm migration back`"}}, busy...)
	case len(busy) > 0:
		return busy
	case r.passRuns():
		return r.wait(f, r.restartNext(f))
	}
	next, more := r.nextLevel()
	if !more {
		if len(f.strangers) > 0 && !r.Back {
			return r.wait(f, f.strangers)
		}
		r.setState(map[bool]string{false: Done, true: RolledBack}[r.Back], "", f.now)
		return nil
	}
	if waits := r.gate(f, next); len(waits) > 0 {
		return r.wait(f, waits)
	}
	r.open(f, next)
	return r.advance(f)
}

// passRuns reports whether a node has yet to reach the current level.
func (r *run) passRuns() bool {
	return !r.Turning && slices.ContainsFunc(r.members, func(m *member) bool { return !m.Done })
}

// followMembership drops nodes that were removed and adds those that have joined. A new node takes the origin of the ring,
// so that it ends with the same settings in either direction.
func (r *run) followMembership(f facts) {
	var members []*member
	for i := range f.nodes {
		n := &f.nodes[i]
		m := r.member(n.Node)
		if m == nil && len(r.members) > 0 {
			m = &member{node: n.Node, Origin: r.members[0].Origin, Done: r.Spec.Goal == Restart}
		}
		if m != nil {
			members = append(members, m)
		}
	}
	r.members = members
}

// phaseOf returns how far the member has come with its step.
func phaseOf(m *member, n *move.Standing) agentv1.StepPhase {
	if m.Step == 0 || n.Migration.GetStep() != m.Step {
		return agentv1.StepPhase_STEP_PHASE_UNSPECIFIED
	}
	return n.Migration.Phase
}

// drifted reports whether the member's file, or its running Cassandra, has other settings than the current level.
func (r *run) drifted(m *member, n *move.Standing) bool {
	want := r.settings(m, r.Level)
	differs := func(s *tlschange.Settings) bool { return s != nil && *s != *want }
	return want != nil && (differs(inFile(n)) || differs(running(n)))
}

func (r *run) noteReports(f facts) {
	for _, m := range r.members {
		n, name, trouble := f.node(m.node), resource.Last(m.node), ""
		switch phase := phaseOf(m, n); {
		case m.Done && r.drifted(m, n):
			trouble = fmt.Sprintf("the TLS settings of %s were changed outside of the migration; if configuration management did it, "+
				"give it the files of `csm migration plan --out` or stop it", name)
		case m.Done:
		case phase == agentv1.StepPhase_STEP_PHASE_DONE:
			m.Done, m.Force, m.Until, r.Progress = true, false, 0, f.now.UnixMilli()
			r.ask(f)
		case phase == agentv1.StepPhase_STEP_PHASE_FAILED:
			m.Until, trouble = 0, name+" failed: "+n.Migration.Detail
		case m.Until != 0 && !isRestarting(n) && n.Connected && f.now.After(time.UnixMilli(m.Until).Add(leaveSlack)):
			m.Until = 0
		}
		if trouble != "" && r.State != Halted && !r.Turning {
			r.setState(Halted, trouble, f.now)
		}
	}
}

func isRestarting(n *move.Standing) bool {
	phase := n.Migration.GetPhase()
	return phase == agentv1.StepPhase_STEP_PHASE_RESTARTING || phase == agentv1.StepPhase_STEP_PHASE_RESTORING
}

// restarting describes the nodes that restart, or may begin to at any moment.
func (r *run) restarting(f facts) (out []Reason) {
	for _, m := range r.members {
		if n := f.node(m.node); m.Until != 0 || isRestarting(n) {
			detail := n.Migration.GetDetail()
			if !n.Connected {
				detail = "its agent is not connected"
			}
			out = append(out, Reason{Code: "restarting", Node: m.node,
				Message: strings.TrimSuffix(resource.Last(m.node)+" restarts: "+detail, ": ")})
		}
	}
	return out
}

// open begins the pass to a level.
func (r *run) open(f facts, level int) {
	r.Level, r.Turning, r.Handshake, r.Progress = level, false, false, f.now.UnixMilli()
	r.Watched, r.Listed, r.Allowed = 0, 0, nil
	for _, m := range r.members {
		n, want := f.node(m.node), r.settings(m, level)
		m.Step, m.Force = 0, want == nil
		m.Done = tlschange.Same(inFile(n), want) && tlschange.Same(running(n), want)
	}
}

// ask requests a health check of the ring.
func (r *run) ask(f facts) { r.Look, r.Asked = f.index, f.now.UnixMilli() }

// looked reports whether the run has a health request whose answers still count.
func (r *run) looked(f facts) bool {
	return r.Look != 0 && f.now.Sub(time.UnixMilli(r.Asked)) < lookValid
}

// endWithoutLook are the reasons that end without a new health check. Asking for one would only delay the next restart.
var endWithoutLook = []string{"preparing", "edit-by-hand", "restart-by-hand", "other-moves", "other-unproved", "window", "frozen"}

// wait asks for a new health check if the last one is old, or is answered and held the run. It returns the reasons.
func (r *run) wait(f facts, reasons []Reason) []Reason {
	if slices.ContainsFunc(r.members, func(m *member) bool { return m.Until != 0 }) {
		return reasons
	}
	age := f.now.Sub(time.UnixMilli(r.Asked))
	pause := max(f.now.Sub(time.UnixMilli(r.Progress))/8, minLookPause)
	helps := slices.ContainsFunc(reasons, func(x Reason) bool { return !slices.Contains(endWithoutLook, x.Code) })
	if age >= ring.LookAgain || helps && age >= pause && f.answered(r.Look) {
		r.ask(f)
	}
	return reasons
}

var checking = Reason{Code: "checking", Message: "waiting for the agents to check the ring"}
