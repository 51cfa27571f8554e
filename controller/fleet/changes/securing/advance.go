package securing

import (
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// restartPermitTTL is how long an agent's permission to restart is valid. After that the ring's health must be checked again.
	restartPermitTTL = time.Minute
	// restartPermitSlack is extra time for the report of an agent that began its restart at the last moment.
	restartPermitSlack = 30 * time.Second
)

// advance takes every step that the facts allow, and returns what the run then waits for. It changes only r. So readers
// can call it on a copy, to explain a migration or to see whether a command is due.
func (r *run) advance(f facts) []Reason {
	if r.Ended != 0 {
		return nil
	}
	if len(f.nodes) == 0 || len(r.members) == 0 {
		r.setState(Aborted, "the last node was removed or replaced; plan again when a node has joined", f.now)
		return nil
	}

	r.Asleep, r.Awaited, r.AwaitedUntil = false, nil, 0
	r.followMembership(f)
	if r.isOvertaken(f) {
		r.turnBack()
	}
	r.noteReports(f)
	r.followSize(f)

	switch busy := r.restartReasons(f); {
	case r.State == Paused:
		return append([]Reason{{Code: Paused, NeedsPerson: true, Cause: cause.Cause{Code: cause.MigrationPaused, Detail: r.Note}}}, busy...)
	case r.State == Halted:
		return append([]Reason{{Code: Halted, NeedsPerson: true, Cause: cause.Cause{Code: cause.MigrationHalted, Detail: r.Note}}}, busy...)
	case r.freePlaces(f) <= 0:
		r.awaitRestarts(f)
		return busy
	case r.passInProgress() && !r.mayLeaveBehind(f):
		waits := r.restartNext(f)
		if len(waits) == 0 {
			r.awaitRestarts(f)
		}
		return append(waits, r.restartReasons(f)...)
	}
	return r.leavePass(f)
}

// isOvertaken reports whether Kubernetes has gone on with a patch from before the rollback.
func (r *run) isOvertaken(f facts) bool {
	if !r.Back || r.Turning { // a run that is turning has yet to choose its level
		return false
	}
	return r.highestLevel(f, runningSettings) > r.Level+1
}

// leavePass takes the steps between two passes, and after the last.
func (r *run) leavePass(f facts) []Reason {
	if r.Watching { // the gates after a pass need new answers from all nodes
		r.stopWatching()
		r.requestHealth(f)
	}
	if r.Turning {
		r.Level = max(r.Level, r.highestLevel(f, runningSettings, fileSettings))
	}

	if r.rolesDue() {
		waits := []Reason{passwordsNeeded(cause.PasswordsForRoles)}
		if down := f.downReasons(cause.NeededForRepair); len(down) > 0 && r.Secure.runs(StageReplication) {
			waits = down
		}
		if f.isOutsideWindow() {
			return waits
		}
		return r.refreshHealth(f, waits)
	}

	next, more := r.nextLevel()
	if !more {
		return r.finish(f)
	}

	if r.Spec.Goal != Restart {
		s := r.stepTo(f, next)
		if s.needsHandshakes() && !r.Handshake {
			r.Handshake = true
			r.requestHealth(f)
		}
		if waits := s.try(); len(waits) > 0 {
			return s.refreshInWindow(waits)
		}
	}

	r.beginPass(f, next)
	return r.advance(f)
}

// passInProgress reports whether a node has yet to reach the current level.
func (r *run) passInProgress() bool {
	return !r.Turning && slices.ContainsFunc(r.members, func(m *member) bool { return !m.Done })
}

// phaseOf returns the phase that the agent reports for the member's current step.
func phaseOf(m *member, n *storeupdate.NodeStatus) agentv1.StepPhase {
	if m.Step == 0 || n.Migration.GetStep() != m.Step {
		return agentv1.StepPhase_STEP_PHASE_UNSPECIFIED
	}
	return n.Migration.Phase
}

// hasDrifted reports whether the member's cassandra.yaml or its running Cassandra differs from the settings of the current level.
func (r *run) hasDrifted(m *member, n *storeupdate.NodeStatus) bool {
	want := r.settingsAt(m, r.Level)
	differs := func(s *nodeconfig.Settings) bool { return s != nil && !nodeconfig.Same(s, want) }
	return want != nil && (differs(fileSettings(n)) || differs(runningSettings(n)))
}

func (r *run) noteReports(f facts) {
	for _, m := range r.members {
		n, name, trouble := f.node(m.node), resource.Last(m.node), ""
		switch phase := phaseOf(m, n); {
		case m.Done && r.hasDrifted(m, n):
			flag := "--out"
			if f.isRelease13 { // the text is stored
				flag = "--out-dir"
			}
			trouble = fmt.Sprintf("the TLS settings of %s were changed outside of the migration; if configuration management did it, "+
				"give it the files of `csm migration plan %s` or stop it", name, flag)
		case m.Done:
		case r.hasNewPod(f, m):
			m.Done, r.Progress = true, f.now.UnixMilli()
			r.requestHealth(f)
		case phase == agentv1.StepPhase_STEP_PHASE_DONE:
			r.timeRestart(f, m)
			if !n.Migration.Hook {
				r.Last = m.node
			}
			m.Done, m.Force, m.Until, r.Progress = true, false, 0, f.now.UnixMilli()
			r.noteRestart(f, m)
		case phase == agentv1.StepPhase_STEP_PHASE_FAILED:
			m.Until, trouble = 0, name+" failed: "+n.Migration.Detail
		case f.hasMissedPermit(m):
			m.Until = 0
		}

		mayHalt := r.State != Halted && !r.Turning // the first cause stays, and a rollback is the answer to it
		if trouble != "" && mayHalt {
			r.setState(Halted, trouble, f.now)
		}
	}
}

// hasMissedPermit reports whether a member's agent has surely let its permission to restart expire.
func (f facts) hasMissedPermit(m *member) bool {
	n := f.node(m.node)
	if reportsRestart(n) {
		return false
	}
	if !n.Connected { // it may have begun without a report
		return false
	}
	return f.now.After(time.UnixMilli(m.Until).Add(restartPermitSlack))
}

func reportsRestart(n *storeupdate.NodeStatus) bool {
	phase := n.Migration.GetPhase()
	return phase == agentv1.StepPhase_STEP_PHASE_RESTARTING || phase == agentv1.StepPhase_STEP_PHASE_RESTORING
}

// isRestarting reports whether a member is restarting or has permission to. One with a hook that has stopped without that is just down.
func (f facts) isRestarting(m *member) bool {
	if m.Until != 0 {
		return true
	}

	n := f.node(m.node)
	if !reportsRestart(n) {
		return false
	}
	if !n.Migration.Hook { // a person restarts it, without a permission
		return true
	}
	return n.Migration.Phase == agentv1.StepPhase_STEP_PHASE_RESTORING || !f.isDown(m.node)
}

func (r *run) restartingMembers(f facts) (out []*member) {
	for _, m := range r.members {
		if f.isRestarting(m) {
			out = append(out, m)
		}
	}
	return out
}

func (r *run) restartReasons(f facts) (out []Reason) {
	for _, m := range r.restartingMembers(f) {
		n := f.node(m.node)
		why := cause.Cause{Code: cause.Restarting, Detail: n.Migration.GetDetail()}
		if !n.Connected {
			why = cause.Cause{Code: cause.RestartUnseen}
		}
		out = append(out, rollout.NodeReason("restarting", m.node, why))
	}
	return out
}

// beginPass begins the pass that takes the nodes to level.
func (r *run) beginPass(f facts, level int) {
	r.Level, r.Turning, r.Handshake, r.Progress = level, false, false, f.now.UnixMilli()
	r.Excused = r.Allowed
	r.Watched, r.Listed, r.Allowed, r.RepairsRack = 0, 0, nil, ""

	for _, m := range r.members {
		n, want := f.node(m.node), r.settingsAt(m, level)
		m.Step, m.Force = 0, want == nil
		m.Done = nodeconfig.Same(fileSettings(n), want) && nodeconfig.Same(runningSettings(n), want)
	}
}
