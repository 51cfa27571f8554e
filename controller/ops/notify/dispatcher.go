package notify

import (
	"context"
	"slices"
	"sync"

	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/tenantscope"
)

// AuditLog is what channels deliver.
type AuditLog interface {
	// Events returns up to limit events from a position on, oldest first and without gaps.
	Events(ctx context.Context, from uint64, limit int) ([]events.Event, error)
	// Checkpoint returns the newest signed checkpoint. Its Size is 0 if there is none.
	Checkpoint(ctx context.Context) (audit.Checkpoint, error)
}

// running is the goroutine that delivers for one channel.
type running struct {
	// revision and settings are the revisions that it started with.
	revision, settings uint64
	stop               func()
}

// Dispatch delivers for all channels until ctx ends. Each has a goroutine of its own, so none can block another. Only
// the leader runs it.
func (n *Notifier) Dispatch(ctx context.Context) error {
	watch := n.Store.Watch(configChanged)
	defer watch.Close()
	// A new leader may not have applied the last positions yet.
	if err := n.Quorum.Linearize(ctx); err != nil {
		return err
	}
	shared, workers := &tail{log: n.Audit}, map[string]running{}
	defer func() {
		for _, w := range workers {
			w.stop()
		}
	}()
	for {
		if err := n.reconcile(ctx, workers, shared); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-watch.C():
		}
	}
}

// reconcile stops the workers whose configuration has changed, and starts the missing ones.
func (n *Notifier) reconcile(ctx context.Context, workers map[string]running, shared *tail) error {
	settings, err := n.Settings(ctx)
	if err != nil {
		return err
	}
	channels, err := Channels.All(ctx, n.Store)
	if err != nil {
		return err
	}
	channels = slices.DeleteFunc(channels, func(c Channel) bool { return !tenantscope.Covers(ctx, c.Name) })
	wanted := map[string]running{}
	for _, c := range channels {
		r := running{revision: c.Revision}
		if c.tenant() != "" { // the allowlist may have changed
			r.settings = settings.Revision
		}
		wanted[c.Name] = r
	}
	for name, r := range workers {
		if w := wanted[name]; w.revision != r.revision || w.settings != r.settings {
			r.stop()
			delete(workers, name)
		}
	}
	for _, c := range channels {
		if _, ok := workers[c.Name]; ok {
			continue
		}
		ctx, cancel := context.WithCancel(ctx)
		var wg sync.WaitGroup
		deliver := feature.Loop{Name: "deliver to " + c.Name, Run: func(ctx context.Context) error {
			newWorker(n, c, shared).run(ctx)
			return nil
		}}
		wg.Go(func() { _ = deliver.Repeat(ctx, n.Env) }) // Run returns no error
		r := wanted[c.Name]
		r.stop = func() { cancel(); wg.Wait() }
		workers[c.Name] = r
	}
	return nil
}

const (
	// eventPage is how many events a worker examines in one step.
	eventPage = 1000
	tailSize  = 4 * eventPage
)

// tail caches the newest events, so that channels that keep up share one reading of each.
type tail struct {
	log AuditLog

	mu     sync.Mutex
	first  uint64
	events []events.Event
}

// read returns up to eventPage events from a position on. The caller must not change them.
func (t *tail) read(ctx context.Context, from uint64) ([]events.Event, error) {
	t.mu.Lock()
	if from < t.first { // a channel that is behind must not hold up the others
		t.mu.Unlock()
		return t.log.Events(ctx, from, eventPage)
	}
	defer t.mu.Unlock()
	if from > t.first+uint64(len(t.events)) {
		t.first, t.events = from, nil
	}
	if end := t.first + uint64(len(t.events)); from+eventPage > end {
		more, err := t.log.Events(ctx, end, int(from+eventPage-end))
		if err != nil {
			return nil, err
		}
		t.events = append(t.events, more...)
	}
	page := t.events[from-t.first:]
	if old := len(t.events) - tailSize; old > 0 {
		t.first, t.events = t.first+uint64(old), t.events[old:]
	}
	return page[:min(len(page), eventPage)], nil
}
