package migration

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/rollout"
)

func (r *run) isOutsideWindow(f facts) bool {
	return f.sparesRing && !rollout.IsInWindow(r.Spec.Windows, f.now)
}

// refreshInWindow is refreshHealth for a gate that leads to a restart. Outside the windows only a quiet period goes on, because it
// must see the clients of every hour.
func (r *run) refreshInWindow(f facts, reasons []Reason) []Reason {
	if !r.isOutsideWindow(f) || r.isInQuietPeriod {
		return r.refreshHealth(f, reasons)
	}

	r.stopWatching()

	reasons = slices.DeleteFunc(slices.Clone(reasons), func(x Reason) bool { return x == checkingReason || isWindow(x) })
	if i := slices.IndexFunc(f.rolloutGates, isWindow); i >= 0 {
		reasons = append(reasons, f.rolloutGates[i])
	}
	return reasons
}

func isWindow(x Reason) bool { return x.Code == "window" }
