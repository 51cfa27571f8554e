package restart

import (
	"time"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// wayOut ends the message of a node that fails its checks again. The end of a migration makes the agent forget its failed step.
const wayOut = ". To accept the node as it is, run `csm migration abort --reason ...`, " +
	"and then start the migration or its rollback again"

// followTarget replaces the step if the controllers want another one.
func (r *Runner) followTarget(v View) {
	if v.Target.GetStep() != r.Step.ID {
		if r.Step.Phase == failed {
			r.Failed = new(r.Step)
		}
		r.Step = r.newStep(v)
	}

	if v.Target == nil || r.Step.ID != 0 {
		r.Failed = nil
	}
}

func (r *Runner) newStep(v View) step {
	t := v.Target
	if t.GetStep() == 0 {
		return step{}
	}

	s := step{ID: t.Step, Phase: editing, Want: nodeconfig.FromProto(t.Settings), Force: t.Force, Copies: r.Site.keptCopies()}
	if r.inst != nil && r.inst.Settings() != nil {
		s.Protections = r.inst.Settings().Protections()
	}

	// A rollback wants other settings. It is the remedy for a broken node, so it must not wait for what the failed step has lost.
	last := r.Failed
	if last == nil || !last.hasGoalOf(s) {
		return s
	}

	hasFile := s.Want == nil || r.inst != nil && nodeconfig.Same(r.inst.Settings(), s.Want)
	if last.LeftAlone && hasFile {
		s = r.continued(*last, s.ID, v.Now)
	}
	s.IsRetry, s.Unchecked, s.Service.baseline = true, true, last.Service.baseline
	return s
}

// awaitsRetry reports whether a failed step may have left the node broken.
func (r *Runner) awaitsRetry() bool {
	s := &r.Step
	if s.Phase == failed || r.Failed != nil { // a step of an earlier run fails without halting the present one
		return true
	}
	return s.IsRetry && s.Phase != done
}

func (s *step) hasGoalOf(other step) bool {
	return s.Want == nil && other.Want == nil || nodeconfig.Same(s.Want, other.Want)
}

// checkRunning checks a Cassandra that already runs with the wanted settings, as if it had just restarted.
func (r *Runner) checkRunning(now time.Time) {
	s := &r.Step
	s.Phase, s.Process, s.Deadline = restarting, "", now.Add(r.Site.Timeout)
	s.Service.Asked = time.Time{}
}

// withWayOut adds the way out to a failure that may outlast each retry.
func (r *Runner) withWayOut(v View, failure string) string {
	if r.Step.Unchecked && v.Up {
		return failure + wayOut
	}
	return failure
}

// IsIdle reports whether the runner has nothing to do or to forget while no migration runs.
func (r *Runner) IsIdle() bool { return r.Step.ID == 0 && r.Failed == nil }
