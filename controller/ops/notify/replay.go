package notify

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/notify/sender"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const replayJob = "channel-replay"

// Range holds the events From <= position < To.
type Range struct {
	From uint64 `json:"from"`
	To   uint64 `json:"to"`
}

// replayParams has no Range for the messages that are set aside.
type replayParams struct {
	Range *Range `json:"range,omitempty"`
}

// replayProgress is the checkpoint and the result of a replay.
type replayProgress struct {
	Next    uint64 `json:"nextEvent,omitempty"`
	Sent    int    `json:"sent"`
	Refused int    `json:"refused"`
}

// canReplay is false for PagerDuty, where an old message would open an incident that has ended, or close an open one.
func (c Channel) canReplay() bool {
	return c.kind() != sender.PagerDuty && c.kind() != sender.Heartbeat
}

// ReplayKind returns the kind of job that sends events again.
func (n *Notifier) ReplayKind() jobs.Kind {
	return jobs.Kind{Name: replayJob, Permission: "channel:replay", Run: n.runReplay}
}

// Replay starts a job that sends the events of a range again, or those that are set aside if r is nil. The channel's
// rules apply, and its delivery of new events continues.
func (n *Notifier) Replay(ctx context.Context, c Channel, r *Range) (job jobs.Job, err error) {
	next, err := n.NextEvent(ctx)
	if err != nil {
		return job, err
	}
	title := "Send the refused messages of " + c.ShortName() + " again"
	switch {
	case !c.canReplay():
		return job, fault.New(fault.Invalid, "bad-channel", "a channel of type %s takes no old events", c.kind()).
			Do("replay through a channel of another type")
	case r != nil && r.From >= min(r.To, next):
		return job, fault.New(fault.Invalid, "empty-range", "the range holds no event; the newest one is number %d", next-1).
			Do("`csm audit search` shows the numbers and times of events")
	case r != nil:
		r.To = min(r.To, next)
		title = fmt.Sprintf("Send the events %d to %d through %s again", r.From, r.To-1, c.ShortName())
	}
	job, _, err = n.Jobs.Start(ctx, jobs.Request{Kind: replayJob, Tenant: c.tenant(), Target: c.Name, Title: title,
		Params: replayParams{r}, Exclusive: true})
	return job, err
}

// FirstEventAt returns the position of the first event at or after a time, also in the archive.
func (n *Notifier) FirstEventAt(ctx context.Context, at time.Time) (low uint64, err error) {
	high, err := n.NextEvent(ctx)
	for err == nil && low < high {
		middle := low + (high-low)/2
		var page []events.Event
		page, err = n.Audit.Events(ctx, middle, int(min(high-middle, 64)))
		// A deleted event has no time. It counts as old unless a recent one follows closely.
		i := slices.IndexFunc(page, func(e events.Event) bool { return e.Type != missingType })
		if i < 0 || page[i].Time.Before(at) {
			low = middle + 1
		} else {
			high = middle
		}
	}
	return low, err
}

// replayer is one attempt at a replay.
type replayer struct {
	*Notifier
	run      *jobs.Run
	progress replayProgress
}

func (n *Notifier) runReplay(ctx context.Context, run *jobs.Run) (any, error) {
	var params replayParams
	r := &replayer{Notifier: n, run: run}
	err := run.Params(&params)
	switch {
	case err != nil:
	case params.Range == nil:
		err = r.replayRefused(ctx)
	default:
		err = r.replayRange(ctx, *params.Range)
	}
	if err == nil && r.progress.Refused > 0 {
		err = fault.New(fault.Refused, "delivery-failed", "the destination accepted %d and refused %d of the messages",
			r.progress.Sent, r.progress.Refused).Do("`csm notify get %s` shows why", run.Target)
	}
	return r.progress, err
}

func (r *replayer) replayRange(ctx context.Context, span Range) error {
	r.progress.Next = span.From
	if err := r.run.Resume(&r.progress); err != nil {
		return err
	}
	for r.progress.Next < span.To {
		size := min(span.To-r.progress.Next, eventPage)
		page, err := r.Audit.Events(ctx, r.progress.Next, int(size))
		if err != nil {
			return err
		}
		if err := r.sendPage(ctx, page, nil); err != nil {
			return err
		}
		r.progress.Next += size
		r.run.Report(int64(r.progress.Next-span.From), int64(span.To-span.From), "")
		if err := r.run.Save(ctx, r.progress); err != nil {
			return err
		}
	}
	return nil
}

// replayRefused needs no checkpoint, because a delivered message leaves the list.
func (r *replayer) replayRefused(ctx context.Context) error {
	listed, err := r.listRefusals(ctx, Channel{Name: r.run.Target}, false)
	for part := range slices.Chunk(listed, eventPage) {
		var page []events.Event
		var unlogged []string
		for _, refusal := range part {
			seq, err := strconv.ParseUint(refusal.Subject, 10, 64)
			if err != nil { // a checkpoint or the repetition of an alert, which the next one replaces
				unlogged = append(unlogged, refusal.Subject)
				continue
			}
			one, err := r.Audit.Events(ctx, seq, 1)
			if err != nil {
				return err
			}
			page = append(page, one...)
		}
		if err := r.sendPage(ctx, page, unlogged); err != nil {
			return err
		}
		r.run.Report(int64(r.progress.Sent+r.progress.Refused), int64(len(listed)), "")
	}
	return err
}

// sendPage sends the events that the channel selects now. Those that are not refused leave the list of refusals, and so
// do the subjects in cleared.
func (r *replayer) sendPage(ctx context.Context, page []events.Event, cleared []string) error {
	c, err := Channels.Get(ctx, r.Store, r.run.Target)
	if err != nil {
		return err
	}
	var messages []sender.Message
	for _, e := range page {
		m, selected, err := r.messageFor(ctx, c, e)
		switch {
		case err != nil:
			return err
		case !selected:
			cleared = append(cleared, strconv.FormatUint(e.Seq, 10))
			continue
		case !c.kind().IsSIEM() && c.kind() != sender.Webhook: // a person must not take it for news
			m.Summary = "(sent again) " + m.Summary
		}
		messages = append(messages, m)
	}
	r.progress.Refused += len(messages)
	courier := newCourier(r.Notifier, c, func(batch []sender.Message) {
		r.progress.Sent, r.progress.Refused = r.progress.Sent+len(batch), r.progress.Refused-len(batch)
		for _, m := range batch {
			cleared = append(cleared, subjectOf(m))
		}
	})
	defer courier.close()
	if err := r.sendWithRetries(ctx, courier, messages); err != nil {
		return err
	}
	if refusals, err := r.Refusals(ctx, c); err != nil || refusals.Messages == 0 {
		return err
	}
	return r.recordRefusals(ctx, &clusterv1.RecordRefusals{Name: c.Name, Cleared: cleared})
}

// sendWithRetries gives up after about half a minute without progress.
func (r *replayer) sendWithRetries(ctx context.Context, c *courier, messages []sender.Message) error {
	for failures := 0; ; failures++ {
		done := len(c.done)
		err := c.send(ctx, messages)
		switch {
		case err == nil:
			return nil
		case len(c.done) > done:
			failures = 0
		case failures == suspectAfter || sender.CauseOf(err) == sender.Gone:
			return fault.New(fault.Refused, "delivery-failed", "the replay has stopped: %v", err).
				Do("correct the destination, then continue with `csm job retry`")
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-r.Clock.After(retryPause(err, failures)):
		}
	}
}
