package restart

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// fatalStart is what CassandraDaemon logs before it exits. Other threads may keep the process alive, and go on logging.
const fatalStart = "Exception encountered during startup"

// progress tells a slow start from one that hangs.
type progress struct {
	// Process is the newest process of the start, and Seen when it last ran.
	Process string    `json:"process,omitempty"`
	Seen    time.Time `json:"seen,omitzero"`
	// Logged is the size of Cassandra's logs in bytes. Advanced is when it last changed, or when the process appeared.
	Logged   int64     `json:"logged,omitempty"`
	Advanced time.Time `json:"advanced,omitzero"`
	// Up is when Cassandra first listened on all its ports.
	Up time.Time `json:"up,omitzero"`
}

func (r *Runner) hasNewProcess() bool {
	return r.process() != "" && r.process() != r.Step.Start.Replaced
}

func (r *Runner) noteProgress(v View) {
	if !r.hasNewProcess() {
		return
	}
	p, logged := &r.Step.Start.Progress, logSize(r.Step.Start.Log)

	// After a hook, a second process means that a supervisor restarts a Cassandra that dies.
	isFirst, isOperators := p.Process == "", p.Process != r.process() && !r.Step.Hooked
	if isFirst || isOperators || logged != p.Logged {
		p.Advanced = v.Now
	}
	p.Process, p.Seen, p.Logged = r.process(), v.Now, logged

	if v.Up {
		p.Up = cmp.Or(p.Up, v.Now)
	}
}

// logSize includes debug.log, which may be the only one to advance while Cassandra opens SSTables or replays its commit log.
func logSize(systemLog string) (size int64) {
	if systemLog == "" {
		return 0
	}

	for _, path := range []string{systemLog, filepath.Join(filepath.Dir(systemLog), "debug.log")} {
		if info, err := os.Stat(path); err == nil {
			size += info.Size()
		}
	}
	return size
}

// isStarting reports whether a new Cassandra is not up yet, but has appeared or logged within half of the time limit.
func (r *Runner) isStarting(v View) bool {
	if v.Up || !r.hasNewProcess() {
		return false
	}
	if v.Now.Sub(r.Step.Start.Progress.Advanced) >= r.Site.Timeout/2 {
		return false
	}

	cause, _ := r.startError()
	return !strings.Contains(cause, fatalStart)
}

// mayBeForking reports whether the new process has been out of sight for too short a time to call it dead.
func (r *Runner) mayBeForking(v View) bool {
	return r.process() == "" && v.Now.Sub(r.Step.Start.Progress.Seen) < goneFor
}

// isOverdue reports whether the time limit has passed. A Cassandra that came up just before it still gets the time for its checks.
func (r *Runner) isOverdue(v View) bool {
	isBeingChecked := v.Now.Sub(r.Step.Start.Progress.Up) <= 2*r.stageLimit()
	return v.Now.After(r.Step.Deadline) && !isBeingChecked && !r.mayBeForking(v)
}

// leaveAlone halts the migration, and changes neither Cassandra nor its file.
func (r *Runner) leaveAlone(why string) {
	s := &r.Step
	s.Phase, s.Detail, s.LeftAlone = failed, why, true
}

// continued returns a step that was left alone under a new ID. It waits for the same start, so a slow node is not restarted again.
func (r *Runner) continued(s step, id uint64, now time.Time) step {
	s.ID, s.Phase, s.Detail, s.Deadline = id, restarting, "", now.Add(r.Site.Timeout)
	s.LeftAlone, s.HookError, s.IsolatedSince = false, "", time.Time{}
	s.Service = service{baseline: s.Service.baseline}

	if process := r.process(); process != "" && process != s.Start.Progress.Process { // an operator has restarted it since
		s.Hooked, s.Start = false, newStart(s.Start.Log, s.Start.Replaced)
	}
	return s
}
