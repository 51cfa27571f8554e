package events

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Origin says who caused an event, from where and why.
type Origin struct{ Actor, Source, Reason, Correlation string }

// Request is the request that a context belongs to.
type Request interface {
	Origin() Origin
	// FailureRecorded tells the request that an event describes its failure, so that it records no second one.
	FailureRecorded()
}

type requestKey struct{}

// WithRequest returns a context whose events get their origin from r.
func WithRequest(ctx context.Context, r Request) context.Context {
	return context.WithValue(ctx, requestKey{}, r)
}

// From returns the event with its empty fields of origin filled from o.
func (e Event) From(o Origin) Event {
	e.Actor, e.Source = cmp.Or(e.Actor, o.Actor), cmp.Or(e.Source, o.Source)
	e.Reason, e.Correlation = cmp.Or(e.Reason, o.Reason), cmp.Or(e.Correlation, o.Correlation)
	return e
}

// Append writes events to the log with one command. A second call with the same id has no effect.
type Append func(ctx context.Context, id string, batch []Event) error

const (
	// maxQueue is how many events wait while the log cannot be written.
	maxQueue = 10_000
	// A batch stays below the size limit of a command, even after sealing has made it a third larger.
	maxBatch, maxBatchBytes = 200, 64 << 10
	// lateAfter is the wait after which an event gets the detail "occurred".
	lateAfter = 2 * time.Second
)

// Overflow counts events that a controller had to drop.
var Overflow = Type{Name: "audit.overflow", Severity: High, Security: true,
	Doc: "A controller could not write to the log for so long that it dropped events. count says how many."}

// Recorder records events that no command describes, such as a denied request. A nil Recorder records nothing.
type Recorder struct {
	append Append
	clock  clockwork.Clock
	logger *slog.Logger
	wake   chan struct{}

	mu      sync.Mutex
	queue   []Event
	dropped int
	floods  floods

	// flushing guards batch and batchID, which are kept after an error so that the retry is not recorded twice.
	flushing sync.Mutex
	batch    []Event
	batchID  string
}

// NewRecorder returns a Recorder. Events reach the log only while Run is running, or at Flush.
func NewRecorder(to Append, clock clockwork.Clock, logger *slog.Logger) *Recorder {
	return &Recorder{append: to, clock: clock, logger: logger, wake: make(chan struct{}, 1)}
}

// Record queues an event and returns at once. The actor defaults to the caller of the request in ctx, to "anonymous"
// if that request has none, and to "system" outside a request. A flood of unsuccessful events is summarised.
//
// The queue is in memory. Use RecordNow for an event that must be durable before its action happens.
func (r *Recorder) Record(ctx context.Context, e Event) {
	if r == nil {
		return
	}
	e = r.complete(ctx, e)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.enqueue(r.floods.expire(e.Time)...)
	if e.Result == OK || r.floods.admit(e) {
		r.enqueue(e)
	}
}

// RecordNow is like Record, but returns only when a majority of the controllers has the event. It never summarises.
func (r *Recorder) RecordNow(ctx context.Context, e Event) error {
	if r == nil {
		return nil
	}
	return r.write(ctx, newID(), []Event{r.complete(ctx, e)})
}

func (r *Recorder) complete(ctx context.Context, e Event) Event {
	unknown := "system"
	if request, ok := ctx.Value(requestKey{}).(Request); ok {
		e, unknown = e.From(request.Origin()), "anonymous"
		if e.Result != OK {
			request.FailureRecorded()
		}
	}
	e.Actor, e.Time = cmp.Or(e.Actor, unknown), r.clock.Now()
	return e.Bounded()
}

func (r *Recorder) enqueue(all ...Event) {
	for _, e := range all {
		if len(r.queue) == maxQueue {
			r.dropped += max(e.Count, 1)
			continue
		}
		r.queue = append(r.queue, e)
		select {
		case r.wake <- struct{}{}:
		default:
		}
	}
}

// Waiting returns the number of queued events.
func (r *Recorder) Waiting() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.queue)
}

// Run writes queued events until ctx ends. It then writes what is left to the controller's log.
func (r *Recorder) Run(ctx context.Context) error {
	for {
		wake := r.wake
		if err := r.Flush(ctx); err != nil && ctx.Err() == nil {
			r.logger.Warn("failed to record audit events; will retry", "waiting", r.Waiting(), "error", err)
			wake = nil
		}
		select {
		case <-wake:
		case <-r.clock.After(5 * time.Second):
		case <-ctx.Done():
			r.stop(ctx)
			return nil
		}
	}
}

func (r *Recorder) stop(ctx context.Context) {
	r.mu.Lock()
	r.enqueue(r.floods.expire(r.clock.Now().Add(floodWindow))...)
	r.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	if r.Flush(ctx) == nil {
		return
	}
	r.flushing.Lock()
	defer r.flushing.Unlock()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.logInstead("the controller is stopping", append(r.batch, r.queue...))
}

// Flush writes all queued events.
func (r *Recorder) Flush(ctx context.Context) error {
	r.flushing.Lock()
	defer r.flushing.Unlock()
	for {
		if len(r.batch) == 0 {
			r.batch, r.batchID = r.nextBatch(), newID()
		}
		if len(r.batch) == 0 {
			return nil
		}
		if err := r.write(ctx, r.batchID, r.batch); fault.Is(err, fault.Invalid) {
			r.logInstead(err.Error(), r.batch) // a retry would fail too, and block all later events
		} else if err != nil {
			return err
		}
		r.batch = nil
	}
}

func (r *Recorder) nextBatch() []Event {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := r.clock.Now()
	r.enqueue(r.floods.expire(now)...)
	if r.dropped > 0 && len(r.queue) < maxQueue {
		e := Overflow.On(Name)
		e.Actor, e.Time, e.Count, r.dropped = "system", now, r.dropped, 0
		r.enqueue(e)
	}
	n := 0
	for size := 0; n < min(len(r.queue), maxBatch); n++ {
		if size += len(r.queue[n].Encode()) + 64; size > maxBatchBytes && n > 0 {
			break
		}
	}
	batch := r.queue[:n:n]
	r.queue = r.queue[n:]
	return batch
}

func (r *Recorder) write(ctx context.Context, id string, batch []Event) error {
	dated := make([]Event, len(batch))
	for i, e := range batch {
		if r.clock.Since(e.Time) > lateAfter && e.Count == 0 {
			e = e.With("occurred", e.Time.UTC().Format(time.RFC3339))
		}
		dated[i] = e
	}
	return r.append(ctx, id, dated)
}

func (r *Recorder) logInstead(why string, batch []Event) {
	for _, e := range batch {
		r.logger.Info("audit event is only in this log", "why", why, "event", string(e.Encode()))
	}
}
