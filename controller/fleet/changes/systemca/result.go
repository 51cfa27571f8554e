package systemca

import (
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	resultsv1 "github.com/cassandra-security-manager/csm/protocol/results/v1"
)

// result is what the log carries of a decision.
type result = resultsv1.SystemRotationResult

// update returns a result that stores r, and adds a line to its timeline.
func (r row) update(message string) *result {
	p := &resultsv1.SystemRotationResult_Progress{Phase: string(r.phase), Paused: r.paused, Turn: r.turn, PhaseMs: r.since.UnixMilli()}
	if r.phase.Ended() {
		p.EndedMs = p.PhaseMs
	}
	return &result{Rotation: r.name, Progress: p, Timeline: []*resultsv1.SystemRotationResult_Line{r.line(message)}}
}

// enter returns a result that begins a phase, with the roots that this phase requires.
func (r row) enter(to phases.Phase, now time.Time, message string) *result {
	r.phase, r.since, r.turn = to, now, ""
	out := r.update(message)

	switch to {
	case phases.Reissue:
		out.Roots = &resultsv1.SystemRotationResult_Roots{Active: r.after, Other: r.before}
	case phases.Retire:
		out.Roots = &resultsv1.SystemRotationResult_Roots{Active: r.after, Other: r.before, RetiresOther: true}
	case phases.Undoing:
		out.Roots = &resultsv1.SystemRotationResult_Roots{Active: r.before, Other: r.after}
	case phases.Withdrawing:
		out.Roots = &resultsv1.SystemRotationResult_Roots{Active: r.before, Other: r.after, RetiresOther: true}
	}
	return out
}

func (r row) line(message string) *resultsv1.SystemRotationResult_Line {
	return &resultsv1.SystemRotationResult_Line{Phase: string(r.phase), Message: message}
}
