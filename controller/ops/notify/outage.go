package notify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/notify/alert"
	"github.com/cassandra-security-manager/csm/controller/ops/system/doctor"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// minOutage is longer than an election.
	minOutage = 10 * time.Second
	// outageRetry is the pause before a channel that failed is tried again.
	outageRetry = 30 * time.Second
)

// OutageWatch tells people when this controller cannot write. Every controller runs it. It is not safe for concurrent use.
//
// Nothing can be written then, so the alert goes straight to the channels. Its end is an audit event, which the leader delivers like
// any other. A file holds the start of the outage until that event is recorded, so a restart leaves no incident open.
type OutageWatch struct {
	*Notifier
	kind *health.Kind
	// observe returns nil if there is no outage.
	observe func(context.Context) *outage
	// present and past describe the outage after the controller's name.
	present, past string

	since time.Time
	// next holds when each channel is told again.
	next map[string]time.Time
	// stored is closed once the attempt to write the file has ended.
	stored chan struct{}
}

type outage struct{ detail, remedy string }

var cannotWrite = health.Define(health.Kind{Type: "cannot-write", Scope: health.Controller, Severity: health.Error,
	Check: health.CheckControllers, Alerting: health.WithoutLeader,
	Doc: "The alert that a controller sends by itself if its disk stays stalled, or if too few voters have disk space."})

// WatchQuorum announces a lost quorum. missingVoters reports whether this controller has no leader, and which voters it
// then cannot reach.
func (n *Notifier) WatchQuorum(missingVoters func(context.Context) (missing []string, leaderless bool)) *OutageWatch {
	observe := func(ctx context.Context) *outage {
		missing, leaderless := missingVoters(ctx)
		if !leaderless {
			return nil
		}

		remedy := "`csm status` shows the controllers; see " + doctor.Runbook("no-quorum")
		if len(missing) > 0 {
			remedy = "start csm-controller on " + strings.Join(missing, ", ") + ", or repair the network; " + remedy
		}
		return &outage{"it cannot issue, renew or revoke certificates, and does not know whether other controllers can", remedy}
	}
	return &OutageWatch{Notifier: n, kind: health.NoQuorum, observe: observe, present: "has no quorum", past: "had no quorum"}
}

// WatchDisk announces a full or stalled disk. problem returns nil while the disk works.
func (n *Notifier) WatchDisk(problem func() *fault.Error) *OutageWatch {
	observe := func(context.Context) *outage {
		if f := problem(); f != nil {
			return &outage{f.Message, f.Remedy}
		}
		return nil
	}
	return &OutageWatch{Notifier: n, kind: cannotWrite, observe: observe, present: "cannot write", past: "could not write"}
}

func (w *OutageWatch) file() string { return filepath.Join(w.DataDir, w.kind.Type+"-since") }

// Run checks for the outage once.
func (w *OutageWatch) Run(ctx context.Context) error {
	current := w.observe(ctx)
	if current == nil {
		return w.resolve(ctx)
	}
	now := w.Clock.Now()
	w.since = cmp.Or(w.since, now)
	settings, err := w.Settings(ctx)
	if err != nil || now.Sub(w.since) < max(settings.Delays.Raise, minOutage) {
		return err
	}
	a, err := alert.Unstored(ctx, w.Store, w.kind.Type, resource.Controller(w.Controller), now)
	if err != nil {
		return err
	}
	if w.next == nil {
		w.next, w.since = map[string]time.Time{}, cmp.Or(w.storedStart(), w.since)
		w.storeStart()
	}
	a.Summary = fmt.Sprintf("controller %s %s since %s: %s", w.Controller, w.present, w.since.UTC().Format(time.RFC3339), current.detail)
	a.Remedy = current.remedy
	return w.tell(ctx, a, settings.Delays.RepeatAfter())
}

// storeStart writes the file. The disk may be the cause of the outage, so neither a failure nor a stall stops the alert.
func (w *OutageWatch) storeStart() {
	stored, text := make(chan struct{}), w.since.UTC().Format(time.RFC3339)
	w.stored = stored
	go func() {
		defer close(stored)
		if err := os.WriteFile(w.file(), []byte(text), 0o600); err != nil {
			w.Logger.Warn("failed to store the start of an outage; a restart would leave its incident open", "error", err)
		}
	}()

	select {
	case <-stored:
	case <-w.Clock.After(time.Second):
	}
}

// tell sends the alert to all channels that are due, at the same time.
func (w *OutageWatch) tell(ctx context.Context, a alert.Alert, repeat time.Duration) error {
	channels, err := Channels.List(ctx, w.Store, "system")
	if err != nil {
		return err
	}
	now := w.Clock.Now()
	channels = slices.DeleteFunc(channels, func(c Channel) bool {
		selected, _ := w.selects(ctx, c, a.Event(alert.Raised)) // only the lookup of owners can fail, and a controller has none
		return !selected || now.Before(w.next[c.Name])
	})
	m := openAlertMessage(w.SystemID, a)
	m.ID, m.Time = fmt.Sprintf("%s-%d-%d", m.Alert, w.since.Unix(), now.Sub(w.since)/repeat), now.UTC()
	failures := make([]error, len(channels))
	var wg panics.WaitGroup
	for i, c := range channels {
		wg.Go(func() { failures[i] = w.Send(ctx, c.Name, m) })
	}
	wg.Wait()
	for i, c := range channels {
		if w.next[c.Name] = now.Add(repeat); failures[i] != nil {
			w.next[c.Name] = now.Add(outageRetry)
		}
	}
	return errors.Join(failures...)
}

// storedStart returns the start of an outage whose end is not recorded yet, or zero.
func (w *OutageWatch) storedStart() time.Time {
	text, _ := os.ReadFile(w.file())
	start, _ := time.Parse(time.RFC3339, string(text))
	return start
}

func (w *OutageWatch) resolve(ctx context.Context) error {
	start, now := w.since, w.Clock.Now()
	if w.next == nil {
		start, w.since = w.storedStart(), time.Time{}
	}
	if start.IsZero() {
		return nil
	}
	a, err := alert.Unstored(ctx, w.Store, w.kind.Type, resource.Controller(w.Controller), now)
	if err != nil {
		return err
	}
	a.Silence, a.Summary = "", fmt.Sprintf("controller %s %s from %s to %s", w.Controller, w.past,
		start.UTC().Format(time.RFC3339), now.UTC().Format(time.RFC3339))
	if err := w.Events.RecordNow(ctx, a.Event(alert.Resolved)); err != nil {
		return err
	}
	w.since, w.next = time.Time{}, nil
	if w.stored != nil {
		<-w.stored
	}
	return os.RemoveAll(w.file())
}
