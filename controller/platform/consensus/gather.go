package consensus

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
)

// write is an entry on its way into the log. done is called once, with its outcome.
type write struct {
	data     []byte
	deadline time.Time
	done     func(response any, err error)
}

// gather passes writes to raft in batches. Syncing, sending and committing a batch costs about as much as two
// certificates, regardless of its size. A batch is full at half of the recent peak of concurrent writers, so the other
// half can prepare the next batch meanwhile. A single writer never waits.
type gather struct {
	apply func(data []byte, timeout time.Duration) raft.ApplyFuture

	mu    sync.Mutex
	batch []write
	late  *time.Timer
	// open counts writes without an outcome. crowd is its peak in the window that began at since, and before is its
	// peak in the previous window.
	open, crowd, before int
	since               time.Time
}

// add does not block.
func (g *gather) add(w write) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.open++
	if passed := time.Since(g.since); passed > 2*crowdFor {
		g.before, g.crowd, g.since = 0, 0, time.Now()
	} else if passed > crowdFor {
		g.before, g.crowd, g.since = g.crowd, 0, time.Now()
	}
	g.crowd = max(g.crowd, g.open)
	g.batch = append(g.batch, w)
	if len(g.batch) >= max(g.crowd, g.before)/2 {
		g.release()
	} else if g.late == nil {
		g.late = time.AfterFunc(gatherMost, func() {
			g.mu.Lock()
			defer g.mu.Unlock()
			g.release()
		})
	}
}

// release sends the current batch. The caller must hold g.mu.
func (g *gather) release() {
	if g.late != nil {
		g.late.Stop()
	}
	go g.send(g.batch)
	g.batch, g.late = nil, nil
}

func (g *gather) send(batch []write) {
	futures := make([]raft.ApplyFuture, len(batch))
	for i, w := range batch {
		futures[i] = g.apply(w.data, max(time.Until(w.deadline), time.Millisecond))
	}
	for i, f := range futures {
		var response any
		err := f.Error()
		if err == nil {
			response = f.Response()
		}
		g.mu.Lock()
		g.open--
		g.mu.Unlock()
		batch[i].done(response, err)
	}
}
