package consensus

import (
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/watchdog"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Health is this controller's local view of itself. It needs no network call, so probes can poll it every second.
type Health struct {
	// Leader is the known leader's name, or empty if there is none.
	Leader string
	// Age is the age of the state, or AgeUnknown before the first tick from a leader.
	Age time.Duration
	// Applied is the local applied index. Lag is how far ahead the leader was at its last response, or 0 if unknown.
	Applied, Lag uint64
	// DiskFree is the free share of the disk under the data folder, 0 to 1.
	DiskFree float64
	// ClockAhead is how far the state clock is ahead of the local clock, as when an earlier leader's clock was fast.
	ClockAhead time.Duration
	// ClockGap means that pruning waits, because the state clock has stepped.
	ClockGap bool
	// OthersIssue means that another controller has just reported that it signs certificates.
	OthersIssue bool
	// DiskLow, ClockWrong and Excluded describe a problem and its remedy, or are nil.
	DiskLow, ClockWrong, Excluded *fault.Error
	// Stalled is set while a write is stuck. RecentStall is the last stall, if it ended within an hour.
	Stalled     *fault.Error
	RecentStall *watchdog.Stall
	// CannotWrite is Stalled or DiskLow, if that must be announced without a write.
	CannotWrite *fault.Error
	// Moved is set if the members table has a different address than this controller advertises.
	Moved *fault.Error
	// MissingState is set while the controller waits for the leader's state.
	MissingState *fault.Error
	// LeaderChanges counts the leaders observed since startup.
	LeaderChanges uint64
}

// Health implements Quorum.
func (n *Node) Health() Health {
	h := Health{Leader: n.Leader(), Age: n.Age(), Applied: n.store.Applied(), DiskFree: float64(n.free.Load()) / 1e6,
		ClockAhead: n.store.Now().Sub(n.cfg.Clock.Now()), DiskLow: n.diskLow.Load(), ClockWrong: n.clockDoubt(),
		Excluded: n.excluded.Load(), Stalled: n.stalled(), CannotWrite: n.cannotWrite(),
		Moved: n.unrecordedAddress(), LeaderChanges: n.leaders.changes.Load(), ClockGap: n.store.Gap().IsOpen(),
		MissingState: n.MissingState()}
	h.OthersIssue = slices.ContainsFunc(n.dir.trusted(), func(m Member) bool {
		return m.ID != n.cfg.NodeID && n.answerOf(m).GetDuties().GetIssues()
	})
	if s := n.dog.LastStall(); s != nil && time.Since(s.Ended) < stallReportedFor {
		h.RecentStall = s
	}
	if id := n.leaderID(); id != "" && id != n.cfg.NodeID {
		if a := n.contacts.get(id).answer; a != nil && a.Applied > h.Applied {
			h.Lag = a.Applied - h.Applied
		}
	}
	return h
}
