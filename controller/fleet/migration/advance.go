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
	// restartPermitTTL is how long an agent's permission to restart is valid. After that the ring's health must be checked again.
	restartPermitTTL = time.Minute
	// restartPermitSlack is extra time for the report of an agent that began its restart at the last moment.
	restartPermitSlack = 30 * time.Second
	// minHealthPause is the shortest pause between two health requests. The pause grows to ring.HealthRequestInterval while the migration
	// makes no progress.
	minHealthPause = time.Second
	// healthValidFor is how long the answers to a health request stay valid.
	healthValidFor = 2 * ring.HealthRequestInterval
)

// advance takes every step that the facts allow, and returns what the run then waits for. It changes only r. So readers
// can call it on a copy, to explain a migration or to see whether a command is due.
func (r *run) advance(f facts) []Reason {
	if r.Ended != 0 {
		return nil
	}
	r.Asleep, r.isInQuietPeriod = false, false
	r.followMembership(f)
	r.noteReports(f)
	busy := r.restartReasons(f)
	switch {
	case r.State == Paused:
		return append([]Reason{{Code: Paused, Message: "paused: " + r.Note, Remedy: "`csm migration resume`"}}, busy...)
	case r.State == Halted:
		return append([]Reason{{Code: Halted, Message: "halted: " + r.Note,
			Remedy: "correct the cause, then `csm migration resume`; or `csm migration rollback`"}}, busy...)
	case len(busy) > 0:
		return busy
	case r.passInProgress():
		return r.restartNext(f)
	}
	if r.Watching { // the gates after a pass need new answers from all nodes
		r.stopWatching()
		r.requestHealth(f)
	}
	if r.Turning && f.checksPeers {
		r.Level = r.observedLevel(f)
	}
	if r.rolesDue() {
		waits := []Reason{r.passwordsNeeded("to write the roles")}
		if r.isOutsideWindow(f) {
			return waits
		}
		return r.refreshHealth(f, waits)
	}
	next, more := r.nextLevel()
	if !more {
		if len(f.withoutAgent) > 0 && !r.Back {
			return r.refreshHealth(f, f.withoutAgent)
		}
		if waits := r.finishSecuring(f); len(waits) > 0 {
			return r.refreshHealth(f, waits)
		}
		r.setState(map[bool]string{false: Done, true: RolledBack}[r.Back], "", f.now)
		return nil
	}
	if waits := r.gateReasons(f, next); len(waits) > 0 {
		return r.refreshInWindow(f, waits)
	}
	r.beginPass(f, next)
	return r.advance(f)
}

// passInProgress reports whether a node has yet to reach the current level.
func (r *run) passInProgress() bool {
	return !r.Turning && slices.ContainsFunc(r.members, func(m *member) bool { return !m.Done })
}

// followMembership drops nodes that were removed and adds those that have joined. A new node gets the Origin of the
// first member, so that it ends with the ring's settings both forwards and after a rollback.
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

// phaseOf returns the phase that the agent reports for the member's current step.
func phaseOf(m *member, n *move.Standing) agentv1.StepPhase {
	if m.Step == 0 || n.Migration.GetStep() != m.Step {
		return agentv1.StepPhase_STEP_PHASE_UNSPECIFIED
	}
	return n.Migration.Phase
}

// hasDrifted reports whether the member's cassandra.yaml or its running Cassandra differs from the settings of the current level.
func (r *run) hasDrifted(m *member, n *move.Standing) bool {
	want := r.settingsAt(m, r.Level)
	differs := func(s *tlschange.Settings) bool { return s != nil && !tlschange.Same(s, want) }
	return want != nil && (differs(fileSettings(n)) || differs(runningSettings(n)))
}

func (r *run) noteReports(f facts) {
	for _, m := range r.members {
		n, name, trouble := f.node(m.node), resource.Last(m.node), ""
		switch phase := phaseOf(m, n); {
		case m.Done && r.hasDrifted(m, n):
			trouble = fmt.Sprintf("the TLS settings of %s were changed outside of the migration; if configuration management did it, "+
				"give it the files of `csm migration plan --out` or stop it", name)
		case m.Done:
		case r.hasNewPod(f, m):
			m.Done, r.Progress = true, f.now.UnixMilli()
			r.requestHealth(f)
		case phase == agentv1.StepPhase_STEP_PHASE_DONE:
			m.Done, m.Force, m.Until, r.Progress = true, false, 0, f.now.UnixMilli()
			r.noteRestart(f, m)
		case phase == agentv1.StepPhase_STEP_PHASE_FAILED:
			m.Until, trouble = 0, name+" failed: "+n.Migration.Detail
		case m.Until != 0 && !isRestarting(n) && n.Connected && f.now.After(time.UnixMilli(m.Until).Add(restartPermitSlack)):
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

// restartReasons returns a reason for each node that is restarting or has permission to.
func (r *run) restartReasons(f facts) (out []Reason) {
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

// beginPass begins the pass that takes the nodes to level.
func (r *run) beginPass(f facts, level int) {
	r.Level, r.Turning, r.Handshake, r.Progress = level, false, false, f.now.UnixMilli()
	r.Watched, r.Listed, r.Allowed = 0, 0, nil
	for _, m := range r.members {
		n, want := f.node(m.node), r.settingsAt(m, level)
		m.Step, m.Force = 0, want == nil
		m.Done = tlschange.Same(fileSettings(n), want) && tlschange.Same(runningSettings(n), want)
	}
}

// requestHealth requests a health check of the ring.
func (r *run) requestHealth(f facts) { r.Look, r.Asked = f.index, f.now.UnixMilli() }

// hasRecentRequest reports whether the run has a health request that is younger than healthValidFor.
func (r *run) hasRecentRequest(f facts) bool {
	return r.Look != 0 && f.now.Sub(time.UnixMilli(r.Asked)) < healthValidFor
}

// unrelatedToHealth lists the reasons that a new health check cannot resolve. Requesting one would only delay the next restart.
var unrelatedToHealth = []string{"preparing", "edit-by-hand", "restart-by-hand", "other-moves", "other-unproved", "window", "frozen",
	PasswordsNeeded, applyPatch, podsRestart}

// refreshHealth requests a new health check if the last one is old, or if it is answered and a new one may resolve a reason. It
// requests none while a node may be restarting. It returns reasons unchanged.
func (r *run) refreshHealth(f facts, reasons []Reason) []Reason {
	if slices.ContainsFunc(r.members, func(m *member) bool { return m.Until != 0 }) {
		return reasons
	}
	if r.isRequestDue(f, reasons, r.Asked, f.healthInterval(), f.allAnswered(r.Look)) {
		r.requestHealth(f)
	}
	return reasons
}

// isRequestDue reports whether the health request of the time asked must be repeated.
func (r *run) isRequestDue(f facts, reasons []Reason, asked int64, interval time.Duration, isAnswered bool) bool {
	age := f.now.Sub(time.UnixMilli(asked))
	pause := max(f.now.Sub(time.UnixMilli(r.Progress))/8, minHealthPause)
	helps := slices.ContainsFunc(reasons, func(x Reason) bool { return !slices.Contains(unrelatedToHealth, x.Code) })
	return age >= interval || helps && age >= pause && isAnswered
}

var checkingReason = Reason{Code: "checking", Message: "waiting for the agents to check the ring"}
