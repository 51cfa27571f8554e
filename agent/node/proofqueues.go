package node

import (
	"sync"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// proofTasks passes tasks from the stream to the prober.
type proofTasks struct {
	queue chan *agentv1.ProofTask

	mu    sync.Mutex
	doing map[string]bool
}

// add ignores a task that is queued or running.
func (q *proofTasks) add(t *agentv1.ProofTask) (isFull bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.doing[t.Task] {
		return false
	}

	select {
	case q.queue <- t:
		q.doing[t.Task] = true
		return false
	default:
		return true
	}
}

func (q *proofTasks) done(task string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	delete(q.doing, task)
}

// proofInbox passes the neighbours' proofs from the stream to the main loop.
type proofInbox struct {
	mu      sync.Mutex
	waiting map[string]chan *agentv1.Proof
	// early holds the proofs that arrived before the main loop knew their tasks.
	early map[string]*agentv1.Proof
}

func (b *proofInbox) deliver(r *agentv1.ProofResult) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if c := b.waiting[r.Task]; c != nil {
		delete(b.waiting, r.Task)
		c <- r.Proof // buffered by one
		return
	}
	if len(b.early) >= 64 {
		clear(b.early)
	}
	b.early[r.Task] = r.Proof
}

// expect returns the channel that delivers the proof for a task.
func (b *proofInbox) expect(task string) <-chan *agentv1.Proof {
	b.mu.Lock()
	defer b.mu.Unlock()
	c := make(chan *agentv1.Proof, 1)
	if p := b.early[task]; p != nil {
		delete(b.early, task)
		c <- p
		return c
	}
	b.waiting[task] = c
	return c
}

func (b *proofInbox) forget(tasks []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, t := range tasks {
		delete(b.waiting, t)
	}
}
