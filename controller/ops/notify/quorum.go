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
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/notify/alert"
	"github.com/cassandra-security-manager/csm/controller/ops/system/doctor"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// minOutage is longer than an election.
	minOutage = 10 * time.Second
	// outageRetry is the pause before a channel that failed is tried again.
	outageRetry = 30 * time.Second
)

// QuorumWatch tells people when this controller has no quorum. Every controller runs one. It is not safe for concurrent use.
//
// Nothing can be written then, so the alert goes straight to the channels. Its end is an audit event, which the leader delivers like
// any other. A file holds the start of the outage until that event is recorded, so a restart leaves no incident open.
type QuorumWatch struct {
	*Notifier
	// MissingVoters reports whether this controller has no leader, and which voters it then cannot reach.
	MissingVoters func(context.Context) (missing []string, leaderless bool)

	since time.Time
	// next holds when each channel is told again.
	next map[string]time.Time
}

func (w *QuorumWatch) file() string { return filepath.Join(w.DataDir, "no-quorum-since") }

// Run checks the quorum once.
func (w *QuorumWatch) Run(ctx context.Context) error {
	if !w.Store.InForce(alert.Schema) {
		return nil
	}
	missing, leaderless := w.MissingVoters(ctx)
	if !leaderless {
		return w.resolve(ctx)
	}
	now := w.Clock.Now()
	w.since = cmp.Or(w.since, now)
	settings, err := w.Settings(ctx)
	if err != nil || now.Sub(w.since) < max(settings.Delays.Raise, minOutage) {
		return err
	}
	a, err := alert.Unstored(ctx, w.Store, health.NoQuorum.Type, resource.Controller(w.Controller), now)
	if err != nil {
		return err
	}
	if w.next == nil {
		w.next, w.since = map[string]time.Time{}, cmp.Or(w.storedStart(), w.since)
		// A full disk may be the cause of the outage, so a failure does not stop the alert.
		err = os.WriteFile(w.file(), []byte(w.since.UTC().Format(time.RFC3339)), 0o600)
	}
	a.Summary = fmt.Sprintf("controller %s has no quorum since %s: it cannot issue, renew or revoke certificates", w.Controller,
		w.since.UTC().Format(time.RFC3339))
	a.Remedy = "`csm status` shows the controllers; see " + doctor.Runbook("no-quorum")
	if len(missing) > 0 {
		a.Remedy = "start csm-controller on " + strings.Join(missing, ", ") + ", or repair the network; " + a.Remedy
	}
	return errors.Join(err, w.tell(ctx, a, settings.Delays.RepeatAfter()))
}

// tell sends the alert to all channels that are due, at the same time.
func (w *QuorumWatch) tell(ctx context.Context, a alert.Alert, repeat time.Duration) error {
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
	var wg sync.WaitGroup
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
func (w *QuorumWatch) storedStart() time.Time {
	text, _ := os.ReadFile(w.file())
	start, _ := time.Parse(time.RFC3339, string(text))
	return start
}

func (w *QuorumWatch) resolve(ctx context.Context) error {
	start, now := w.since, w.Clock.Now()
	if w.next == nil {
		start, w.since = w.storedStart(), time.Time{}
	}
	if start.IsZero() {
		return nil
	}
	a, err := alert.Unstored(ctx, w.Store, health.NoQuorum.Type, resource.Controller(w.Controller), now)
	if err != nil {
		return err
	}
	a.Silence, a.Summary = "", fmt.Sprintf("controller %s had no quorum from %s to %s", w.Controller,
		start.UTC().Format(time.RFC3339), now.UTC().Format(time.RFC3339))
	if err := w.Events.RecordNow(ctx, a.Event(alert.Resolved)); err != nil {
		return err
	}
	w.since, w.next = time.Time{}, nil
	return os.RemoveAll(w.file())
}
