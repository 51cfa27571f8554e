package transport

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Replication is raft's own transport, with pipelines that close at the first entry that a follower does not take.
//
// hashicorp/raft 1.8 stops reading a pipeline's answers at that point. If two more requests were sent meanwhile, the sender waits for the
// reader for ever: heartbeats go on, and the follower gets no entry until another leader is elected.
type Replication struct {
	*raft.NetworkTransport
	// AskAgain is how long after a refused pre-vote it is requested once more; less than the election timeout.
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
	// told is the commit index that the follower was last given, at toldAt.
	told   uint64
	toldAt time.Time
}

// commitEvery is how often a follower is told what is committed while entries keep coming. It applies all of that in one transaction.
// Without entries raft tells it after 50 to 100 ms.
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
