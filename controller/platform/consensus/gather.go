package consensus

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// gatherMost is the longest that a write waits for others.
	gatherMost = 20 * time.Millisecond
	// crowdFor is how long a number of writes at once is expected again.
	crowdFor = 100 * time.Millisecond
)

// write is an entry on its way into the log. done is called once, with its outcome.
type write struct {
	data     []byte
	deadline time.Time
	done     func(response any, err error)
}

// gather hands writes to raft in batches. To sync, send and commit a batch costs the controllers about as much as two certificates,
// whatever its size. A batch is full with half of the writers that were lately there at once: the other half prepares the next one meanwhile.
// One writer alone never waits.
type gather struct {
	apply func(data []byte, timeout time.Duration) raft.ApplyFuture

	mu    sync.Mutex
	batch []write
	late  *time.Timer
	// open writes have no outcome yet. crowd is the most of them in the span that began at since, and before in the span before it.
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

// release ends a batch, under mu.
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
