package consensus

import (
	"context"
	"errors"
	"net"
	"slices"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
)

// watchLeaderProcess spares the timers if the leader's process has ended, which its host shows by refusing connections.
// A leader that is slow, distant or cut off refuses none, and is left to the timers.
func (n *Node) watchLeaderProcess() {
	timeout := n.raft.ReloadableConfig().HeartbeatTimeout
	overdue := timeout / 4 // raft sends a heartbeat within a fifth of the timeout

	for {
		wait := time.Until(n.raft.LastContact().Add(overdue))
		if wait <= 0 {
			n.replaceDeadLeader(timeout)
			wait = overdue
		}

		select {
		case <-time.After(wait):
		case <-n.ctx.Done():
			return
		}
	}
}

// replaceDeadLeader starts an election if the leader's port refuses a connection.
//
// A firewall may refuse for a leader that lives. So this controller only stands after a pre-vote, which voters grant once they too
// have lost the leader. Otherwise the leader's next heartbeat restores it here.
func (n *Node) replaceDeadLeader(timeout time.Duration) {
	term := n.raft.CurrentTerm()
	_, leader := n.raft.LeaderWithID()
	if leader == "" || !n.follows(term) {
		return
	}

	// A leader that has sent heartbeats while its port refused is behind a firewall, so a refusal says nothing about its process.
	if n.raft.LastContact().Sub(n.contacts.get(string(leader)).at) > freshFor {
		return
	}

	address := n.leaderAddress()
	if !refusesConnections(n.ctx, address, timeout) {
		return
	}
	n.acks.ForgetLeader(n.ctx, term)

	conf, own := n.raft.GetConfiguration().Configuration(), raft.ServerID(n.cfg.NodeID)
	if !slices.ContainsFunc(conf.Servers, func(s raft.Server) bool { return s.ID == own && s.Suffrage == raft.Voter }) {
		return
	}

	isVacant := func() bool {
		_, leader := n.raft.LeaderWithID()
		return leader == "" && n.follows(term)
	}

	// A leader that lives needs time for its next heartbeat after a pause or a burst of resets. The wait also covers the other voters,
	// whose last heartbeats are up to a fifth of the timeout apart.
	for wait := timeout/2 + stagger(conf.Servers, leader, own, timeout); ; wait = timeout / 2 {
		select {
		case <-time.After(wait):
		case <-n.ctx.Done():
			return
		}

		if !isVacant() || !refusesConnections(n.ctx, address, timeout) {
			return
		}
		if n.winsPreVote(conf, term+1, timeout) && isVacant() { // another voter may have won meanwhile
			n.cfg.Logger.Warn("the leader refuses connections; starting an election", "leader", n.dir.name(string(leader)))
			n.acks.StandNow(n.ctx)
			return
		}
	}
}

func refusesConnections(ctx context.Context, address string, timeout time.Duration) bool {
	dialer := net.Dialer{Timeout: timeout}
	c, err := dialer.DialContext(ctx, "tcp", address)
	if err == nil {
		_ = c.Close() // it was only a probe
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}

// winsPreVote reports whether a majority would elect this controller in a term. Asking changes no voter.
func (n *Node) winsPreVote(conf raft.Configuration, term uint64, timeout time.Duration) bool {
	ctx, cancel := context.WithTimeout(n.ctx, timeout)
	defer cancel()

	var last raft.Log
	if n.muted() || n.log.GetLog(n.raft.LastIndex(), &last) != nil {
		return false
	}

	own := raft.ServerID(n.cfg.NodeID)
	request := &raft.RequestPreVoteRequest{Term: term, LastLogIndex: last.Index, LastLogTerm: last.Term,
		RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(own), Addr: []byte(n.cfg.Advertise)}}

	others, need := restOfMajority(conf, own)
	granted := make(chan bool, len(others))
	for _, id := range others {
		go func() {
			var answer raft.RequestPreVoteResponse
			err := n.net.RequestPreVote(id, "", request, &answer) // ServerAddr supplies the address
			granted <- err == nil && answer.Granted
		}()
	}

	for left := len(others); need > 0 && left >= need; left-- {
		select {
		case isGranted := <-granted:
			if isGranted {
				need--
			}
		case <-ctx.Done():
			return false
		}
	}
	return need == 0
}
