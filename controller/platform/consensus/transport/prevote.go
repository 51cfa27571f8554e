package transport

import (
	"time"

	"github.com/hashicorp/raft"
)

// RequestPreVote implements raft.WithPreVote and retries a refused pre-vote once. The first voter to time out is
// refused by voters that have not timed out yet. If its log is the longest, none of them can win, and raft would wait
// up to two election timeouts. A pre-vote changes no state, so repeating it is safe.
func (t Replication) RequestPreVote(id raft.ServerID, target raft.ServerAddress, r *raft.RequestPreVoteRequest,
	answer *raft.RequestPreVoteResponse) error {
	if err := t.NetworkTransport.RequestPreVote(id, target, r, answer); err != nil || answer.Granted || answer.Term > r.Term {
		return err
	}
	time.Sleep(t.AskAgain)
	return t.NetworkTransport.RequestPreVote(id, target, r, answer)
}
