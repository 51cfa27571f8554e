package health

import (
	"time"
)

// LeafWarning and LeafError are the remaining lifetimes at which LeafExpires has these severities.
const LeafWarning, LeafError = 21 * 24 * time.Hour, 7 * 24 * time.Hour

// Leaf holds the times of a node's certificate. RenewAt is zero if CSM has planned no renewal, and NotAfter if it is unknown.
type Leaf struct{ RenewAt, NotAfter time.Time }

// OverdueAt returns when the planned renewal counts as failed, or zero. That is about five days late for a certificate of 90
// days, and always before the last quarter of the lifetime.
func (l Leaf) OverdueAt() time.Time {
	if l.RenewAt.IsZero() || !l.RenewAt.Before(l.NotAfter) {
		return time.Time{}
	}
	return l.RenewAt.Add(l.NotAfter.Sub(l.RenewAt) / 6)
}

// ExpiresWithin reports whether at most limit is left. A short-lived certificate is near its end even when all is well, so it
// counts only once its renewal is overdue.
func (l Leaf) ExpiresWithin(limit time.Duration, now time.Time) bool {
	overdue := l.OverdueAt()
	onSchedule := now.Before(overdue) && l.NotAfter.Sub(overdue) < LeafWarning
	return !l.NotAfter.IsZero() && l.NotAfter.Sub(now) <= limit && !onSchedule
}
