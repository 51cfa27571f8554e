package consensus

import (
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// maxLeap is how far the wall clock may jump between two comparisons with the other controllers, which are a second
// apart. After a larger jump, writes wait for the next comparison. Time daemons routinely make smaller steps.
const maxLeap = time.Minute

// reading pairs the wall clock with the monotonic clock, which cannot be set.
type reading struct{ wall, mono time.Time }

func (n *Node) readClock() reading { return reading{n.cfg.Clock.Now().Round(0), time.Now()} }

// leapt returns how far the wall clock jumped between two readings. Forward is positive.
func (r reading) leapt(now reading) time.Duration {
	return now.wall.Sub(r.wall) - now.mono.Sub(r.mono)
}

// judgement records whether this controller may timestamp writes, as of one clock reading.
type judgement struct {
	at reading
	// unknown means that no other clock was seen since startup. wrong is set if at least half of the clocks disagree.
	unknown bool
	wrong   *fault.Error
}

// judge returns the next judgement, given the other controllers' offsets from our current clock. A controller that is
// alone must trust its clock. If others exist but none answers, the old judgement stays with its old reading, so a
// later jump is still detected.
func judge(name string, old *judgement, now reading, offsets []time.Duration, alone bool) judgement {
	switch differ := skewed(offsets); {
	case differ > 0:
		return judgement{at: now,
			wrong: fault.New(fault.Unavailable, "clock-skew",
				"the clock of %s differs by more than %s from %d of the %d other controllers that answer, so it must not date writes",
				name, MaxClockOffset, differ, len(offsets)).
				Do("set the clocks (chrony, systemd-timesyncd); `csm status` shows each controller's offset")}
	case len(offsets) > 0 || alone:
		return judgement{at: now}
	case old == nil:
		return judgement{at: now, unknown: true}
	}
	return *old
}

// mayDate returns why a write must not be timestamped at this clock reading, or nil if it may be.
func (j judgement) mayDate(now reading) *fault.Error {
	if j.wrong != nil {
		return j.wrong
	}
	if j.unknown {
		return fault.New(fault.Unavailable, "clock-unknown", "no other controller has sent its time since this one started").
			Do("try again; if it stays so, see `csm status`")
	}
	if leap := j.at.leapt(now); leap.Abs() > maxLeap {
		return fault.New(fault.Unavailable, "clock-leapt",
			"the clock of this controller was set by %s a moment ago and is not compared with the others' yet", leap.Round(time.Second)).
			Do("try again; if it stays so, see `csm status`")
	}
	return nil
}

// mayDate returns why this controller must not timestamp a write now, or nil if it may.
func (n *Node) mayDate() *fault.Error { return n.judged.Load().mayDate(n.readClock()) }

// clockDoubt returns a fault if our clock is known to disagree with the others or has just jumped.
func (n *Node) clockDoubt() *fault.Error {
	if j := n.judged.Load(); !j.unknown {
		return j.mayDate(n.readClock())
	}
	return nil
}

// clockWrong returns a fault if our clock is known to disagree with the others.
func (n *Node) clockWrong() *fault.Error { return n.judged.Load().wrong }

// isLeaderClockWrong judges the leader's clock as the leader would, but from our measurements. A follower's own clock does not matter.
func (n *Node) isLeaderClockWrong() bool {
	leader := n.leaderID()
	if leader == n.cfg.NodeID {
		return n.clockWrong() != nil
	}

	now := n.readClock()
	ahead := n.contacts.get(leader).offsetAt(now)
	offsets := []time.Duration{-ahead}
	for _, m := range n.dir.trusted() {
		if m.ID != leader && n.hasMeasuredClock(m) {
			offsets = append(offsets, n.contacts.get(m.ID).offsetAt(now)-ahead)
		}
	}
	return skewed(offsets) > 0
}

// hasMeasuredClock reports whether m is another member whose clock counts.
func (n *Node) hasMeasuredClock(m Member) bool {
	if m.ID == n.cfg.NodeID {
		return false
	}
	return m.State != "approved" && n.contacts.fresh(m.ID)
}

// judgeClocks updates the judgement from the measured offsets, corrected for any jump of our clock since.
func (n *Node) judgeClocks() {
	now := n.readClock()
	var offsets []time.Duration
	for _, m := range n.dir.trusted() {
		if n.hasMeasuredClock(m) {
			offsets = append(offsets, n.contacts.get(m.ID).offsetAt(now))
		}
	}
	if slices.ContainsFunc(offsets, func(o time.Duration) bool { return o.Abs() > MaxClockOffset }) {
		n.disagreed.Store(&now.mono)
	}
	old := n.judged.Load()
	next := judge(n.cfg.Name, old, now, offsets, n.alone())
	n.judged.Store(&next)
	switch {
	case old == nil:
	case next.wrong != nil && old.wrong == nil:
		n.cfg.Logger.Error("clocks differ", "error", next.wrong)
	case next.wrong == nil && old.wrong != nil:
		n.cfg.Logger.Info("the clock agrees with the other controllers again")
	case old.at.leapt(now).Abs() > maxLeap:
		n.cfg.Logger.Warn("the clock of this host was changed", "by", old.at.leapt(now).Round(time.Second), "compared_with", len(offsets))
	}
	if old == nil || old.unknown != next.unknown || (old.wrong == nil) != (next.wrong == nil) {
		n.leaders.wake()
	}
}

// alone reports whether no other controller is a voter.
func (n *Node) alone() bool {
	conf := n.raft.GetConfiguration()
	if conf.Error() != nil {
		return false
	}
	for _, s := range conf.Configuration().Servers {
		if s.Suffrage == raft.Voter && s.ID != raft.ServerID(n.cfg.NodeID) {
			return false
		}
	}
	return true
}

// skewed returns how many clocks disagree with ours if that forbids writes, and otherwise 0. offsets are those of the
// other members. A leader may timestamp writes while more clocks agree with it, its own included, than disagree. So one
// wrong clock of three never leads. With two controllers the wrong clock cannot be identified, and neither writes.
func skewed(offsets []time.Duration) int {
	agree, differ := 1, 0
	for _, o := range offsets {
		if o.Abs() > MaxClockOffset {
			differ++
		} else {
			agree++
		}
	}
	if agree > differ {
		return 0
	}
	return differ
}

// leaderNow estimates the leader's clock, which command deadlines are checked against.
func (n *Node) leaderNow() time.Time {
	now := n.readClock()
	if id := n.leaderID(); id != n.cfg.NodeID && n.contacts.fresh(id) {
		return now.wall.Add(n.contacts.get(id).offsetAt(now))
	}
	return now.wall
}
