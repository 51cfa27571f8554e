package consensus

import (
	"time"

	"github.com/hashicorp/raft"
)

// watchLeader lets a follower begin an election soon after the heartbeat timeout. Raft itself looks at random moments, up to three timeouts after
// the last heartbeat, and no election succeeds before a majority has looked.
func (n *Node) watchLeader() {
	for {
		c := n.raft.ReloadableConfig()
		wait := c.HeartbeatTimeout
		if _, leader := n.raft.LeaderWithID(); leader != "" && n.raft.State() == raft.Follower {
			if wait = time.Until(n.raft.LastContact().Add(n.silence(leader, c.HeartbeatTimeout))); wait <= 0 {
				c.HeartbeatTimeout-- // raft compares it with the last heartbeat when it becomes shorter: a nanosecond will do
				if err := n.raft.ReloadConfig(c); err != nil {
					n.cfg.Logger.Warn("failed to look for the leader", "error", err)
				}
				wait = c.HeartbeatTimeout
			}
		}
		select {
		case <-time.After(wait):
		case <-n.ctx.Done():
			return
		}
	}
}

func (n *Node) silence(leader raft.ServerID, timeout time.Duration) time.Duration {
	conf := n.raft.GetConfiguration()
	if conf.Error() != nil {
		return timeout
	}
	return silence(conf.Configuration().Servers, leader, raft.ServerID(n.cfg.NodeID), timeout)
}

// silence is how long a follower waits for a word of its leader: a third more than the timeout, because the heartbeats of a leader that is short of
// processors come late. The voters begin one after the other: two that begin at once take each other's votes.
func silence(servers []raft.Server, leader, own raft.ServerID, timeout time.Duration) time.Duration {
	wait := timeout + timeout/3
	for _, s := range servers {
		if s.Suffrage == raft.Voter && s.ID != leader && s.ID < own {
			wait += timeout / 4
		}
	}
	return wait
}
