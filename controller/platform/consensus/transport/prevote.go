package transport

import (
	"time"

	"github.com/hashicorp/raft"
)

// RequestPreVote implements raft.WithPreVote. The first voter that misses the leader is refused by those that do not miss it yet. If its log
// is the longest, none of them can win, and raft would wait for up to two election timeouts. A pre-vote changes nothing, so it can be repeated.
func (t Replication) RequestPreVote(id raft.ServerID, target raft.ServerAddress, r *raft.RequestPreVoteRequest, answer *raft.RequestPreVoteResponse) error {
	if err := t.NetworkTransport.RequestPreVote(id, target, r, answer); err != nil || answer.Granted || answer.Term > r.Term {
		return err
	}
	time.Sleep(t.AskAgain)
	return t.NetworkTransport.RequestPreVote(id, target, r, answer)
}
