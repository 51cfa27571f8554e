package notify

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/alert"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/sender"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/backoff"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const (
	// gather is the pause after a channel has caught up. It batches events, and limits writes to one a second.
	gather = time.Second
	// The pause after a failure doubles from firstRetry to lastRetry. A destination can ask for up to longestRetry.
	firstRetry, lastRetry, longestRetry = time.Second, time.Minute, 15 * time.Minute
	// saveEvery is how often a worker stores progress that is not a delivery, or a new text of the same failure.
	saveEvery = 10 * time.Minute
	// checkpointEvery is the shortest time between two checkpoints that a SIEM gets.
	checkpointEvery = time.Minute
)

// worker delivers for one revision of one channel.
type worker struct {
	*Notifier
	// channel is as stored. at is ahead of its position until save.
	channel Channel
	at      position
	tail    *tail
	courier *courier

	failures int
	// delivered is set between a delivery and the next save.
	delivered bool
	saved     time.Time
	// checkpointWaits is set while a newer checkpoint waits for checkpointEvery to pass since checkpointSent.
	checkpointSent  time.Time
	checkpointWaits bool
}

func newWorker(n *Notifier, c Channel, t *tail) *worker {
	w := &worker{Notifier: n, channel: c, at: c.position, tail: t}
	w.courier = newCourier(n, c, func([]sender.Message) { w.delivered = true })
	return w
}

func (w *worker) run(ctx context.Context) {
	watch := w.Store.Watch(events.Name, audit.Checkpoints)
	defer watch.Close()
	defer w.courier.close()
	for ctx.Err() == nil {
		pause, idle := w.step(ctx)
		if pause > 0 {
			select {
			case <-ctx.Done():
			case <-w.Clock.After(pause):
			}
		}
		if idle {
			select {
			case <-ctx.Done():
			case <-watch.C():
			}
		}
	}
}

// step delivers for about a second and stores the result. It returns the pause before the next step, and whether that
// step can wait for a new event.
func (w *worker) step(ctx context.Context) (pause time.Duration, idle bool) {
	if w.channel.kind() == sender.Heartbeat {
		return w.stepHeartbeat(ctx), false
	}
	w.courier.retryDeferred(ctx)
	more, err := w.deliver(ctx)
	if ctx.Err() != nil {
		return 0, false
	}
	problem := ""
	if err != nil {
		problem, pause = w.failed(err)
	} else if w.failures = 0; !more {
		pause, idle = gather, !w.checkpointWaits
	}
	if err := w.save(ctx, problem); err != nil {
		w.Logger.Warn("failed to store a channel's position; will retry", "channel", w.channel.Name, "error", err)
		return max(pause, gather), false
	}
	return pause, idle && len(w.courier.deferred) == 0
}

// retryPause returns the pause after a failure that follows so many others.
func retryPause(err error, failures int) time.Duration {
	pause := backoff.Policy{First: firstRetry, Max: lastRetry}.Pause(failures)
	if refusal, ok := errors.AsType[*sender.Error](err); ok {
		return max(pause, min(refusal.RetryAfter, longestRetry))
	}
	return pause
}

// failed returns the problem to store and the pause. A single failure is not yet a problem.
func (w *worker) failed(err error) (problem string, pause time.Duration) {
	if sender.CauseOf(err) == sender.Gone && w.channel.Problem == err.Error() {
		return w.channel.Problem, day
	}
	pause = retryPause(err, w.failures)
	if w.failures++; w.failures == 1 {
		w.Logger.Warn("failed to deliver notifications; will retry", "channel", w.channel.Name, "error", err)
		return w.channel.Problem, pause
	}
	problem = err.Error()
	return clip.Bytes(problem, 1024), pause
}

// save stores the position and the problem, if that is worth a command.
func (w *worker) save(ctx context.Context, problem string) error {
	c := &w.channel
	urgent := w.delivered || (problem == "") != (c.Problem == "") || w.at.openAlertsSent != c.openAlertsSent ||
		w.at.NextEvent-c.NextEvent >= eventPage
	if changed := w.at != c.position || problem != c.Problem; !urgent && (!changed || w.Clock.Since(w.saved) < saveEvery) {
		return nil
	}
	err := w.propose(ctx, c.Name, &clusterv1.RecordDelivery{Name: c.Name, Revision: c.Revision, NextEvent: w.at.NextEvent,
		CheckpointSize: w.at.checkpointSize, OpenAlertsSent: w.at.openAlertsSent, Delivered: w.delivered, Problem: problem},
		"system")
	if err == nil {
		c.position, c.Problem, w.delivered, w.saved = w.at, problem, false, w.Clock.Now()
	}
	return err
}

// deliver sends what is next. more reports that events may be left.
func (w *worker) deliver(ctx context.Context) (more bool, err error) {
	if !w.at.openAlertsSent {
		if err := w.sendOpenAlerts(ctx); err != nil {
			return false, err
		}
		w.at.openAlertsSent = true
	}
	page, err := w.tail.read(ctx, w.at.NextEvent)
	if err != nil {
		return false, err
	}
	var batch []sender.Message
	began := w.Clock.Now()
	for i, e := range page {
		m, selected, err := w.messageFor(ctx, w.channel, e)
		if err != nil {
			return false, err
		}
		if selected {
			batch = append(batch, m)
		}
		if w.isOwnSkip(e) {
			open, err := w.openAlerts(ctx, func(a alert.Alert) bool { return !a.Announced.After(e.Time) })
			if err != nil {
				return false, err
			}
			batch = slices.Concat(batch, w.skippedEnds(ctx, e), open)
		}
		if len(batch) > 0 && len(batch) < w.channel.kind().BatchSize() && i < len(page)-1 {
			continue
		}
		if err := w.send(ctx, batch); err != nil {
			return false, err
		}
		if w.at.NextEvent, batch = e.Seq+1, nil; w.delivered && w.Clock.Since(began) >= gather {
			more = true
			break
		}
	}
	return more || len(page) == eventPage, w.sendCheckpoint(ctx)
}

// messageFor returns the message for an event, if the channel selects it.
func (n *Notifier) messageFor(ctx context.Context, c Channel, e events.Event) (m sender.Message, selected bool, err error) {
	if selected, err = n.selects(ctx, c, e); err != nil || !selected {
		return m, false, err
	}
	e, err = n.opened(ctx, c, e)
	return eventMessage(n.SystemID, e), true, err
}

// opened returns an event as the channel may see it. A payload whose key is shredded stays sealed.
func (n *Notifier) opened(ctx context.Context, c Channel, e events.Event) (events.Event, error) {
	if n.Open == nil || c.tenant() == "" {
		return e, nil
	}
	e, err := n.Open(ctx, e)
	if fault.HasReason(err, "shredded") {
		return e, nil
	}
	return e, err
}

// sendOpenAlerts tells a new channel about the alerts that began before it.
func (w *worker) sendOpenAlerts(ctx context.Context) error {
	messages, err := w.openAlerts(ctx, func(a alert.Alert) bool { return a.Revision < w.channel.createRevision })
	if err != nil {
		return err
	}
	return w.send(ctx, messages)
}

// openAlerts returns the messages for the open alerts that the channel has missed. A SIEM gets only the log.
func (w *worker) openAlerts(ctx context.Context, missed func(alert.Alert) bool) ([]sender.Message, error) {
	if w.channel.kind().IsSIEM() {
		return nil, nil
	}
	open, err := alert.List(ctx, w.Store, "")
	if err != nil {
		return nil, err
	}
	var messages []sender.Message
	for _, a := range open {
		selected, err := w.selects(ctx, w.channel, a.Event(alert.Raised))
		if err != nil {
			return nil, err
		}
		if selected && missed(a) {
			messages = append(messages, openAlertMessage(w.SystemID, a))
		}
	}
	return messages, nil
}

// sendCheckpoint sends the newest checkpoint to a SIEM. It covers all events of the earlier ones that were not sent.
func (w *worker) sendCheckpoint(ctx context.Context) error {
	if !w.channel.kind().IsSIEM() {
		return nil
	}
	c, err := w.Audit.Checkpoint(ctx)
	if err != nil || c.Size <= w.at.checkpointSize {
		return err
	}
	if w.checkpointWaits = w.Clock.Since(w.checkpointSent) < checkpointEvery; w.checkpointWaits {
		return nil
	}
	if err := w.send(ctx, []sender.Message{checkpointMessage(w.SystemID, c)}); err != nil {
		return err
	}
	w.at.checkpointSize, w.checkpointSent = c.Size, w.Clock.Now()
	return nil
}

func (w *worker) send(ctx context.Context, messages []sender.Message) error {
	return w.courier.send(ctx, messages)
}
