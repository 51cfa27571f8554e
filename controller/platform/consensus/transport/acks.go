package transport

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// absentFor bounds the wait for a follower that does not answer, which may have been removed.
const absentFor = 10 * time.Minute

// Acks notes when each follower last accepted this controller as its leader.
type Acks struct {
	*Gate

	mu   sync.Mutex
	last map[raft.ServerID]ack
	// changed is closed at the next acknowledgement.
	changed chan struct{}
}

// ack describes a request that a follower accepted. The follower was still in that term at some time after sent.
type ack struct {
	term uint64
	sent time.Time
}

// NewAcks returns a transport that sends through the gate.
func NewAcks(gate *Gate) *Acks {
	return &Acks{Gate: gate, last: map[raft.ServerID]ack{}, changed: make(chan struct{})}
}

// AppendEntries implements raft.Transport.
//
// After each failure, raft doubles its pause before it sends entries again, up to 10 s. A follower that returns would stay
// behind for that long. Entries that fail therefore wait until the follower answers a heartbeat, and are sent once more.
func (a *Acks) AppendEntries(id raft.ServerID, target raft.ServerAddress, r *raft.AppendEntriesRequest,
	answer *raft.AppendEntriesResponse) error {
	err := a.send(id, target, r, answer)
	if err == nil || isHeartbeat(r) {
		return err
	}

	ctx, cancel := context.WithTimeout(context.Background(), absentFor)
	defer cancel()
	if !a.Await(ctx, []raft.ServerID{id}, 1, 0, time.Now()) {
		return err
	}
	return a.send(id, target, r, answer)
}

// isHeartbeat relies on raft, which names the previous entry in all other requests, unless they start the log.
func isHeartbeat(r *raft.AppendEntriesRequest) bool {
	return r.PrevLogEntry == 0 && len(r.Entries) == 0
}

func (a *Acks) send(id raft.ServerID, target raft.ServerAddress, r *raft.AppendEntriesRequest, answer *raft.AppendEntriesResponse) error {
	sent := time.Now()
	if err := a.Gate.AppendEntries(id, target, r, answer); err != nil {
		return err
	}
	if answer.Success {
		a.note(id, ack{r.Term, sent})
	}
	return nil
}

func (a *Acks) note(id raft.ServerID, next ack) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if next.sent.Before(a.last[id].sent) {
		return
	}

	a.last[id] = next
	close(a.changed)
	a.changed = make(chan struct{})
}

// Await waits until need of the followers have accepted a request that was sent since a time, in a term. Term 0 stands for any.
// It returns false if ctx or the transport ends first.
func (a *Acks) Await(ctx context.Context, followers []raft.ServerID, need int, term uint64, since time.Time) bool {
	for {
		n, changed := a.count(followers, term, since)
		if n >= need {
			return true
		}

		select {
		case <-changed:
		case <-ctx.Done():
			return false
		case <-a.done:
			return false
		}
	}
}

func (a *Acks) count(followers []raft.ServerID, term uint64, since time.Time) (n int, changed <-chan struct{}) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, id := range followers {
		last := a.last[id]
		if last.sent.Before(since) {
			continue
		}
		if term == 0 || last.term == term {
			n++
		}
	}
	return n, a.changed
}
