package securing

import (
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
)

const (
	// minHealthPause is the shortest pause between two health requests. The pause grows to ring.HealthRequestInterval while the migration
	// makes no progress.
	minHealthPause = time.Second
	// healthValidFor is how long the answers to a health request stay valid.
	healthValidFor = 2 * ring.HealthRequestInterval
)

// requestHealth requests a health check of the ring.
func (r *run) requestHealth(f facts) { r.HealthSeq, r.Asked = f.index, f.now.UnixMilli() }

// hasRecentRequest reports whether the run has a health request that is younger than healthValidFor.
func (r *run) hasRecentRequest(f facts) bool {
	return r.HealthSeq != 0 && f.now.Sub(time.UnixMilli(r.Asked)) < healthValidFor
}

// hasNewAnswers reports whether all agents have answered such a request.
func (r *run) hasNewAnswers(f facts) bool { return r.hasRecentRequest(f) && f.allAnswered(r.HealthSeq) }

// unrelatedToHealth lists the reasons that a new health check cannot resolve. Requesting one would only delay the next restart.
var unrelatedToHealth = []string{"preparing", "edit-by-hand", "restart-by-hand", "other-moves", "other-unproved", "window", "frozen",
	PasswordsNeeded, applyPatch, podsRestart}

// refreshHealth requests a new health check if the last one is old, or if it is answered and a new one may resolve a reason. It
// requests none while a node may be restarting, unless another may join it. It returns reasons unchanged.
func (r *run) refreshHealth(f facts, reasons []Reason) []Reason {
	if r.hasPermit() && r.freePlaces(f) <= 0 {
		return reasons
	}
	if r.isRequestDue(f, reasons, r.Asked, f.healthInterval(), f.allAnswered(r.HealthSeq)) {
		r.requestHealth(f)
	}
	return reasons
}

// isRequestDue reports whether the health request of the time asked must be repeated.
func (r *run) isRequestDue(f facts, reasons []Reason, asked int64, interval time.Duration, isAnswered bool) bool {
	age := f.now.Sub(time.UnixMilli(asked))
	if age >= interval {
		return true
	}
	if !isAnswered { // a new request would make the slow agents begin again
		return false
	}

	pause := max(f.now.Sub(time.UnixMilli(r.Progress))/8, minHealthPause)
	helps := slices.ContainsFunc(reasons, func(x Reason) bool { return !slices.Contains(unrelatedToHealth, x.Code) })
	return helps && age >= pause
}

var checkingReason = Reason{Code: "checking", Cause: cause.Cause{Code: cause.Checking}}

func (f facts) isOutsideWindow() bool { return len(f.window) > 0 }

// refreshInWindow is refreshHealth for a step that leads to a restart. Outside the windows only a quiet period goes on, because it
// must see the clients of every hour.
func (s step) refreshInWindow(reasons []Reason) []Reason {
	if !s.isOutsideWindow() || s.hasQuietPeriod() {
		return s.refreshHealth(s.facts, reasons)
	}

	s.stopWatching()
	reasons = slices.DeleteFunc(reasons, func(x Reason) bool { return x == checkingReason || isWindow(x) })
	return append(reasons, s.window...)
}

func isWindow(x Reason) bool { return x.Code == "window" }
