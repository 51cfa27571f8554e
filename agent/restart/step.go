package restart

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/agent/selfcheck"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

const (
	editing    = agentv1.StepPhase_STEP_PHASE_EDITING
	installing = agentv1.StepPhase_STEP_PHASE_INSTALLING
	ready      = agentv1.StepPhase_STEP_PHASE_READY
	restarting = agentv1.StepPhase_STEP_PHASE_RESTARTING
	restoring  = agentv1.StepPhase_STEP_PHASE_RESTORING
	done       = agentv1.StepPhase_STEP_PHASE_DONE
	failed     = agentv1.StepPhase_STEP_PHASE_FAILED
)

// helperFor limits a call to the helper, beside the time of a hook.
const helperFor = 30 * time.Second

// step is the node's progress with one MigrationTarget.
type step struct {
	ID     uint64            `json:"id"`
	Phase  agentv1.StepPhase `json:"phase"`
	Detail string            `json:"detail,omitempty"`
	// Want is nil for a restart that changes no settings. Force asks for a restart even if Cassandra runs with Want.
	Want  *nodeconfig.Settings `json:"want,omitempty"`
	Force bool                 `json:"force,omitempty"`
	// Process is the Cassandra to be replaced, and Before its settings.
	Process string               `json:"process,omitempty"`
	Before  *nodeconfig.Settings `json:"before,omitempty"`
	// Edited and Hooked are true once this step has edited the file, and called the hook.
	Edited   bool      `json:"edited,omitempty"`
	Hooked   bool      `json:"hooked,omitempty"`
	Deadline time.Time `json:"deadline,omitzero"`
	// Unchecked is true if the node must pass the checks of a restart, also if it already runs with Want.
	Unchecked bool `json:"unchecked,omitempty"`
	// IsRetry is true if it has the goal of a step that has failed.
	IsRetry bool `json:"isRetry,omitempty"`
	// HookError is the failure of a hook that has left a starting Cassandra behind.
	HookError string `json:"hookError,omitempty"`
	// LeftAlone is true if the step has failed without touching the node. Its retry goes on with the same start.
	LeftAlone bool `json:"leftAlone,omitempty"`
	// IsolatedSince is when the new process first listened on all ports without finding its ring.
	IsolatedSince time.Time `json:"isolatedSince,omitzero"`
	// Protections are those of cassandra.yaml when the step began.
	Protections []string `json:"protections,omitempty"`
	Start       start    `json:"start,omitzero"`
	Service     service  `json:"service,omitzero"`
	// Copies are the helper's kept copies that the step need not name: older ones, and those that Detail has.
	Copies map[string]int64 `json:"copies,omitempty"`
	// RestoredWhole is true once the step has tried the whole previous file.
	RestoredWhole bool `json:"restoredWhole,omitempty"`
}

// View is what the node shows now.
type View struct {
	Now time.Time
	// Target is nil if no migration runs. Informed is false until a controller has said so.
	Target   *agentv1.MigrationTarget
	Informed bool
	// Held is why the agent may change nothing, or nil.
	Held error
	// Up is true if all of Cassandra's ports listen.
	Up bool
	// Stores says why the stores in cassandra.yaml are not usable; empty if they are.
	Stores string
	// Isolated says why the node has not found its ring; empty if it has. It is called only after a restart.
	Isolated func() string
	// PeersDown reports whether the ring has other members, and none accepts a connection. It may be nil.
	PeersDown func() bool
	// Required are the protections that the cluster must keep.
	Required []string
	// LogFile is the log of the running Cassandra.
	LogFile string
	// Checked is the newest self-check, and Check asks for another. Check is nil if the agent makes none.
	Checked selfcheck.Report
	Check   func()
	// Alone is true if the ring has no other member.
	Alone bool
}

// Poll returns how soon the node should look again, or 0 if the step does not care.
func (r *Runner) Poll() time.Duration {
	switch r.Step.Phase {
	case restarting, restoring:
		return 200 * time.Millisecond
	case editing, installing, ready:
		return time.Second
	}
	return 0
}

// Advance takes the step as far as it can go now. It returns true if it changed cassandra.yaml, which the caller must then
// read again.
func (r *Runner) Advance(ctx context.Context, v View) (changedFile bool) {
	s, was := &r.Step, r.saved

	// A restart that has begun is finished first, whatever the controllers want by now.
	if v.Informed && s.Phase != restarting && s.Phase != restoring {
		r.followTarget(v)
	}

	switch s.Phase {
	case editing, installing, ready:
		changedFile = r.inst != nil && r.prepare(ctx, v)
	case restarting:
		changedFile = r.awaitNode(ctx, v)
	case restoring:
		changedFile = r.awaitRestored(ctx, v)
	case failed:
		r.noteService(v)
	}

	hasMoved := s.ID != was.Step.ID || s.Phase != was.Step.Phase
	if hasMoved {
		r.Logger.Info("migration step", "step", s.ID, "phase", s.Phase.String(), "detail", s.Detail)
	}
	if hasMoved || r.Failed != was.Failed {
		_ = r.save() // logged; a restart, the one effect that must not be repeated, saves before it begins
	}
	return changedFile
}

// stageLimit limits each short stage of a start: a process appears, it finds its ring, it passes its checks.
func (r *Runner) stageLimit() time.Duration { return max(r.Site.Timeout/10, time.Minute) }

func (r *Runner) process() string {
	if r.inst == nil {
		return ""
	}
	return r.inst.Process.ID
}

func (r *Runner) prepare(ctx context.Context, v View) (changedFile bool) {
	s := &r.Step

	// Where CSM does the restarts, a Cassandra that stops by itself may stay down for days. It must keep its new file.
	isDown := r.process() == "" && r.Site.Hook != ""
	if s.Phase == ready && r.process() != s.Process && !isDown { // an operator restarts it
		s.Phase, s.Detail, s.Deadline = restarting, "", v.Now.Add(r.Site.Timeout)
		return false
	}
	if s.Process != "" && r.process() != s.Process { // it restarted before the step was ready
		s.Unchecked = true
	}
	r.noteService(v)

	s.Process, s.Before, s.Detail = r.process(), cmp.Or(r.running(), s.Before), ""
	if isDown { // it would have started with this file
		s.Before = cmp.Or(s.Before, r.inst.Settings())
	}
	s.Start = newStart(v.LogFile, s.Process)
	if nodeconfig.Same(r.inst.Settings(), s.Want) {
		v.Stores = r.whyStoresUnfit(v)
	}

	needsNoRestart := !s.Force && nodeconfig.Same(r.running(), s.Want) && v.Up
	switch weakening := r.whyWeakening(v.Required); {
	case s.Want != nil && !nodeconfig.Same(r.inst.Settings(), s.Want):
		return r.edit(ctx, v)
	case weakening != "":
		s.Phase, s.Detail = failed, weakening
	case v.Stores != "" && s.Edited && s.Phase == installing && v.Now.After(s.Deadline):
		return r.giveUp(ctx, v, "the stores were not installed in time: "+v.Stores)
	case v.Stores != "":
		if s.Phase != installing {
			s.Deadline = v.Now.Add(r.Site.Timeout)
		}
		s.Phase, s.Detail = installing, v.Stores
	case needsNoRestart && s.Unchecked:
		r.checkRunning(v.Now)
	case needsNoRestart:
		s.Phase = done
	default:
		s.Phase, s.Detail = ready, describe(v.Held)
		if r.mayRestart(v) && (v.Check == nil || r.hasNewCheck(v)) {
			r.restart(ctx, v)
		}
	}
	return false
}

// whyStoresUnfit says why Cassandra must not start with the stores that cassandra.yaml names, or returns "".
func (r *Runner) whyStoresUnfit(v View) string {
	if why := cmp.Or(describe(r.checkNewStores(r.inst)), v.Stores); why != "" {
		return why
	}
	return r.whyNamesFail(v)
}

func (r *Runner) mayRestart(v View) bool {
	until := v.Target.GetRestartUntil()
	isPermitted := until != nil && v.Now.Before(until.AsTime())
	return isPermitted && r.Site.Hook != "" && v.Held == nil && v.Up
}

func (r *Runner) edit(ctx context.Context, v View) (changedFile bool) {
	s := &r.Step
	s.Phase = editing
	switch {
	case !r.Site.ManageYAML:
		return false
	case s.Edited:
		s.Phase, s.Detail = failed, "another program changed the TLS settings in cassandra.yaml after the agent wrote them"
		return false
	case v.Held != nil:
		s.Detail = describe(v.Held)
		return false
	}

	if err := r.checkEdit(*s.Want); err != nil {
		s.Phase, s.Detail = failed, describe(err)
		return false
	}

	err := r.writeSettings(ctx, *s.Want)
	if s.Edited = err == nil; err != nil {
		s.Phase, s.Detail = failed, describe(err)
	}
	return true
}

func (r *Runner) restart(ctx context.Context, v View) {
	s := &r.Step
	s.Phase, s.Hooked, s.Deadline = restarting, true, v.Now.Add(r.Site.Timeout)
	if err := r.save(); err != nil {
		s.Phase, s.Detail = failed, "cannot write the agent's state folder: "+err.Error()
		return
	}
	r.startHook(ctx)
}

func (r *Runner) awaitNode(ctx context.Context, v View) (changedFile bool) {
	s := &r.Step
	runs, err := r.hookResult()
	r.noteProgress(v)
	if !v.Up {
		s.IsolatedSince, s.Service.InRing, s.Service.Working = time.Time{}, time.Time{}, time.Time{}
	}

	// A hook that waits for Cassandra fails on a slow start too. That is no reason to stop the start.
	mayComeUp := func() bool { return r.isStarting(v) || r.mayBeForking(v) }
	if err != nil {
		s.HookError = describe(err)
		_ = r.save() // logged; without it the step ends as if the hook had succeeded
	}
	isHookDecisive := err != nil || s.HookError != "" && !v.Up

	switch {
	case isHookDecisive && !mayComeUp():
		return r.giveUp(ctx, v, r.describeHookError())
	case runs:
		s.Detail = "the hook runs"
		return false
	case r.process() == "":
		s.Detail = "Cassandra is not running"
	case r.process() == s.Process:
		s.Detail = "the previous Cassandra process still runs"
	case !v.Up:
		s.Detail = "Cassandra does not listen on all its ports"
	case s.Want != nil && r.inst.Launch.Running != s.Want.JVM:
		return r.giveUp(ctx, v, "Cassandra started without the options of cassandra-env.sh")
	case s.Want != nil && !nodeconfig.Same(r.running(), s.Want):
		s.Phase, s.Detail = failed, "another program changed cassandra.yaml during the restart"
		return false
	default:
		if why := r.awaitService(v); why != "" {
			return r.giveUp(ctx, v, r.withWayOut(v, why))
		}
		if s.Phase == done && s.HookError != "" {
			r.leaveAlone(s.HookError + ". Cassandra has come back all the same, so the agent leaves it alone")
		}
		if !s.Service.Working.IsZero() || s.Phase != restarting { // the wait for the drivers has its own limit
			return false
		}
	}

	return r.endWait(ctx, v)
}

func (r *Runner) describeHookError() string {
	if cause, found := r.startError(); found {
		return r.Step.HookError + ". Cassandra logged: " + cause
	}
	return r.Step.HookError
}

// endWait ends the wait for a node that is not back, if its Cassandra is dead or its time is over.
func (r *Runner) endWait(ctx context.Context, v View) (changedFile bool) {
	if why := r.whyDead(v); why != "" {
		return r.giveUp(ctx, v, why)
	}
	if !r.isOverdue(v) {
		return false
	}

	if r.isStarting(v) {
		r.leaveAlone(fmt.Sprintf("Cassandra is still starting after %s, so the agent leaves it alone. Resume when it is up, "+
			"and raise hooks.timeout in agent.yaml. If it hangs, stop it and resume", r.Site.Timeout))
		return false
	}
	return r.giveUp(ctx, v, r.withWayOut(v, fmt.Sprintf("the node was not back within %s: %s", r.Site.Timeout, r.Step.Detail)))
}
