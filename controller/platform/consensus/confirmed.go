package consensus

import (
	"slices"
	"time"

	"github.com/hashicorp/raft"

	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// Writes says whether the system takes writes, as far as one controller can tell.
type Writes string

const (
	// WritesPossible means that the leader has just answered, and that a majority of the voters follows it.
	WritesPossible Writes = "possible"
	// WritesImpossible means that this leader refuses them, because its disk is stalled or nearly full.
	WritesImpossible Writes = "impossible"
	// WritesUnknown means that this controller reaches no such leader. The others may have one.
	WritesUnknown Writes = "unknown"
)

// leaderIsCurrentFor covers the time between two pings.
const leaderIsCurrentFor = 2 * probeEvery

// termSeen is the term of a voter, which it had at that time or later.
type termSeen struct {
	term uint64
	at   time.Time
}

// confirmedAt returns the latest time at which a majority of the voters had no later term, so that no later leader
// existed. It returns zero if there is no such time.
func confirmedAt(term uint64, voters []termSeen) time.Time {
	majority := len(voters)/2 + 1
	var times []time.Time
	for _, v := range voters {
		if v.term <= term {
			times = append(times, v.at)
		}
	}
	if len(times) < majority {
		return time.Time{}
	}

	slices.SortFunc(times, time.Time.Compare)
	return times[len(times)-majority]
}

// leadConfirmedAt returns when the pings last proved that this controller leads. Raft's own role does not prove it: a
// process that was paused still calls itself leader when it continues.
func (n *Node) leadConfirmedAt(now time.Time) time.Time {
	term := n.raft.CurrentTerm()
	var voters []termSeen
	for _, s := range n.raft.GetConfiguration().Configuration().Servers {
		if s.Suffrage != raft.Voter {
			continue
		}

		seen := termSeen{term, now}
		if string(s.ID) != n.cfg.NodeID {
			c := n.contacts.get(string(s.ID))
			seen = termSeen{c.answer.GetTerm(), c.clock.mono}
		}
		voters = append(voters, seen)
	}
	return confirmedAt(term, voters)
}

// isLeaderReplaced reports whether a reachable member knows a later term than this controller.
func (n *Node) isLeaderReplaced() bool {
	term := n.raft.CurrentTerm()
	return slices.ContainsFunc(n.dir.trusted(), func(m Member) bool {
		return n.contacts.fresh(m.ID) && n.contacts.get(m.ID).answer.GetTerm() > term
	})
}

// isFollowed reports whether a leader and a majority agree that it leads. voters holds nil for each one that does not answer.
func isFollowed(leader string, voters []*clusterv1.PingResponse) bool {
	i := slices.IndexFunc(voters, func(a *clusterv1.PingResponse) bool { return hearsLeader(a) && a.GetName() == leader })
	if i < 0 || voters[i].GetLeader() != leader {
		return false
	}

	followers := 0
	for _, a := range voters {
		if a.GetLeader() == leader && a.GetTerm() == voters[i].GetTerm() {
			followers++
		}
	}
	return followers > len(voters)/2
}

// withoutStalled treats a voter whose disk hangs as silent. It still answers pings, but stores no entry.
func withoutStalled(voters []*clusterv1.PingResponse) []*clusterv1.PingResponse {
	voters = slices.Clone(voters)
	for i, a := range voters {
		if a.GetDiskStalled() {
			voters[i] = nil
		}
	}
	return voters
}

// judgeWrites needs the status with its leader and members.
func (n *Node) judgeWrites(s Status) Writes {
	var voters []*clusterv1.PingResponse
	for _, m := range s.Members {
		if m.Voter {
			voters = append(voters, n.answerOf(Member{ID: m.ID}))
		}
	}

	switch {
	case !isFollowed(s.Leader, voters):
		return WritesUnknown
	case n.excluded.Load() != nil:
		return WritesUnknown
	case n.leaderDiskRefuses():
		return WritesImpossible
	case !isFollowed(s.Leader, withoutStalled(voters)):
		return WritesUnknown
	case n.isLeaderClockWrong(): // it refuses to date writes
		return WritesUnknown
	}
	return WritesPossible
}
