package transport

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Replication wraps raft's transport so that a pipeline closes as soon as a follower rejects an entry.
//
// hashicorp/raft 1.8 stops reading a pipeline's responses at that point. If two more requests were sent meanwhile, the
// sender blocks forever. Heartbeats continue, but the follower gets no entries until another leader is elected.
type Replication struct {
	*raft.NetworkTransport
	// AskAgain is the delay before a refused pre-vote is retried. It must be less than the election timeout.
	AskAgain time.Duration
}

// AppendEntriesPipeline implements raft.Transport.
func (t Replication) AppendEntriesPipeline(id raft.ServerID, target raft.ServerAddress) (raft.AppendPipeline, error) {
	inner, err := t.NetworkTransport.AppendEntriesPipeline(id, target)
	if err != nil {
		return nil, err
	}
	p := &pipeline{AppendPipeline: inner, answers: make(chan raft.AppendFuture), closed: make(chan struct{})}
	go p.relay()
	return p, nil
}

type pipeline struct {
	raft.AppendPipeline
	answers chan raft.AppendFuture
	closed  chan struct{}
	once    sync.Once
	// told is the commit index last sent to the follower, at time toldAt.
	told   uint64
	toldAt time.Time
}

// commitEvery is how often a follower gets a new commit index while entries keep coming, so that it applies them in one
// transaction. Without entries, raft sends the index after 50 to 100 ms.
const commitEvery = 50 * time.Millisecond

// AppendEntries is called by one goroutine.
func (p *pipeline) AppendEntries(r *raft.AppendEntriesRequest, answer *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if r.LeaderCommitIndex > p.told && (len(r.Entries) == 0 || time.Since(p.toldAt) >= commitEvery) {
		p.told, p.toldAt = r.LeaderCommitIndex, time.Now()
	}
	r.LeaderCommitIndex = p.told
	return p.AppendPipeline.AppendEntries(r, answer)
}

func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.answers }

func (p *pipeline) Close() error {
	p.once.Do(func() { close(p.closed) })
	return p.AppendPipeline.Close()
}

// relay passes answers on, up to the last one that raft reads.
func (p *pipeline) relay() {
	defer p.Close()
	for taken := true; taken; {
		var f raft.AppendFuture
		select {
		case f = <-p.AppendPipeline.Consumer():
		case <-p.closed:
			return
		}
		taken = f.Response().Success && f.Response().Term <= f.Request().Term
		select {
		case p.answers <- f:
		case <-p.closed:
			return
		}
	}
}
