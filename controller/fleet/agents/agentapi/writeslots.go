package agentapi

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// streamWrites is how many writes of one kind the streams of a controller have in the log's queue. Without a limit, thousands of
	// agents make that queue longer than a write's timeout. Then every write fails, those of people too, and all are repeated.
	streamWrites = 64
	// listWrites is the limit for reports with a new list of clients, each of which writes hundreds of rows.
	listWrites = 8
	// connectWait is well within the minute that an agent waits for its first answer. A stream pushes nothing during reportWait.
	connectWait, reportWait = 20 * time.Second, 2 * time.Second
)

// writeSlots lets a few writes run at once, and the others wait in arrival order.
type writeSlots chan struct{}

// run calls write once it has a slot. It waits for one at most for wait.
func (w writeSlots) run(ctx context.Context, wait time.Duration, write func() error) error {
	select {
	case w <- struct{}{}:
	case <-time.After(wait):
		return fault.New(fault.Unavailable, "agents-crowd", "too many agents wait for this controller")
	case <-ctx.Done():
		return fault.From(ctx.Err())
	}

	defer func() { <-w }()
	return write()
}
