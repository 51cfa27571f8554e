// Package gather passes concurrent writes to raft in batches.
package gather

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// gatherMost is the longest that a write waits for others.
	gatherMost = 20 * time.Millisecond
	// crowdFor is the window over which the peak number of concurrent writes is measured.
	crowdFor = 100 * time.Millisecond
	// largeGroup is the number of commands from which an entry gains too little by waiting for others.
	largeGroup = 32
)

// Write is an entry on its way into the log. Done is called once, with its outcome.
type Write struct {
	Data     []byte
	Deadline time.Time
	Done     func(response any, err error)
	// Grouped is the number of commands in the entry if it is a group. Each counts as a writer, or the leader would wait
	// in vain whenever the same writers form fewer groups.
	Grouped int
}

func (w Write) writers() int { return max(w.Grouped, 1) }

// Batcher passes writes to raft in batches. Syncing, sending and committing a batch costs about as much as two
// certificates, regardless of its size. A batch is full at half of the recent peak of concurrent writers, so the other
// half can prepare the next batch meanwhile. A single writer never waits.
type Batcher struct {
	// Apply is the method of raft.Raft.
	Apply func(data []byte, timeout time.Duration) raft.ApplyFuture

	mu    sync.Mutex
	batch []Write
	late  *time.Timer
	// batched counts the writers in batch.
	batched int
	// open counts writers without an outcome. crowd is its peak in the window that began at since, and before is its
	// peak in the previous window.
	open, crowd, before int
	since               time.Time
}

// Add queues a write. It does not block.
func (g *Batcher) Add(w Write) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.open += w.writers()
	if passed := time.Since(g.since); passed > 2*crowdFor {
		g.before, g.crowd, g.since = 0, 0, time.Now()
	} else if passed > crowdFor {
		g.before, g.crowd, g.since = g.crowd, 0, time.Now()
	}
	g.crowd = max(g.crowd, g.open)
	g.batch, g.batched = append(g.batch, w), g.batched+w.writers()
	if g.batched >= max(g.crowd, g.before)/2 || w.Grouped >= largeGroup {
		g.release()
	} else if g.late == nil {
		g.late = time.AfterFunc(gatherMost, g.Flush)
	}
}

// Flush sends the writes that wait for others.
func (g *Batcher) Flush() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.release()
}

// release sends the current batch. The caller must hold g.mu.
func (g *Batcher) release() {
	if g.late != nil {
		g.late.Stop()
	}
	go g.send(g.batch)
	g.batch, g.batched, g.late = nil, 0, nil
}

func (g *Batcher) send(batch []Write) {
	futures := make([]raft.ApplyFuture, len(batch))
	for i, w := range batch {
		futures[i] = g.Apply(w.Data, max(time.Until(w.Deadline), time.Millisecond))
	}
	for i, f := range futures {
		var response any
		err := f.Error()
		if err == nil {
			response = f.Response()
		}
		g.mu.Lock()
		g.open -= batch[i].writers()
		g.mu.Unlock()
		batch[i].Done(response, err)
	}
}
