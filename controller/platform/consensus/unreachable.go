package consensus

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

const (
	// cutOffFor is how long a follower must fail to reach its leader. A busy leader misses single pings.
	cutOffFor = 10 * time.Second
	// handOverEvery limits the attempts, because each one holds up the writes.
	handOverEvery = 30 * time.Second
)

// cutOffAfter returns contact.cutOff after the member's next answer. Raft does not notice this state: it only needs the connections
// that the leader opens, while a follower forwards writes over its own.
func (c contact) cutOffAfter(r *clusterv1.PingResponse, now time.Time) time.Time {
	switch {
	case !hearsLeader(r) || r.GetDuties().GetLeaderRttUs() >= 0:
		return time.Time{}
	case c.cutOff.IsZero() || c.answer.GetLeader() != r.GetLeader() || now.Sub(c.at) > freshFor:
		return now
	}
	return c.cutOff
}

// isCutOff reports whether a member, which may be this one, has long been unable to connect to the leader that it follows.
func (n *Node) isCutOff(id string) bool {
	if id != n.cfg.NodeID {
		since := n.contacts.get(id).cutOff
		return n.contacts.fresh(id) && !since.IsZero() && time.Since(since) > cutOffFor
	}

	leader := n.leaderID()
	if leader == "" || leader == id {
		return false
	}
	c := n.contacts.get(leader)
	return c.failed != nil && time.Since(later(c.at, n.began)) > cutOffFor && time.Since(n.raft.LastContact()) < leaderHeard
}

// handOverIfUnreachable transfers leadership if a majority of the voters cannot connect to this leader. Fewer could not elect one
// of their own, because their requests for votes would not arrive here either.
func (n *Node) handOverIfUnreachable() {
	others := n.otherVoters()
	voters := len(others) + 1
	cutOff := slices.DeleteFunc(others, func(s raft.Server) bool {
		return !n.isCutOff(string(s.ID)) || n.contacts.get(string(s.ID)).answer.GetLeader() != n.cfg.Name
	})
	if 2*len(cutOff) <= voters || time.Since(n.handedOver) < handOverEvery {
		return
	}

	n.handedOver = time.Now()
	to := cutOff[rand.IntN(len(cutOff))] // one of them may be unable to lead
	n.cfg.Logger.Warn("transferring leadership", "why", "most voters cannot connect to this controller", "to", n.dir.name(string(to.ID)))
	if err := n.raft.LeadershipTransferToServer(to.ID, to.Address).Error(); err != nil {
		n.cfg.Logger.Warn("failed to transfer leadership", "error", err)
	}
}
