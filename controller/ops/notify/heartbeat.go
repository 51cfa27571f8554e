package notify

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/notify/alert"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/sender"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

const (
	beatEvery = time.Minute
	// quorumTimeout limits a wait for the other controllers.
	quorumTimeout = 10 * time.Second
)

// Judged takes the result of a run that judges health and stores the alerts, and returns it. A success allows heartbeats.
func (n *Notifier) Judged(err error) error {
	if err == nil {
		n.judged.Store(n.Clock.Now().UnixNano())
	}
	return err
}

// beat sends a heartbeat if health was judged in the last minute, a majority answers now, and alerts can be delivered. A beat is
// never queued, because a late one would hide an outage.
func (w *worker) beat(ctx context.Context) (sent bool, err error) {
	now := w.Clock.Now()
	if now.Sub(time.Unix(0, w.judged.Load())) > beatEvery {
		return false, nil
	}
	if channels, err := Channels.All(ctx, w.Store); err != nil || alertsBlocked(channels) {
		return false, err
	}
	proof, cancel := context.WithTimeout(ctx, quorumTimeout)
	defer cancel()
	if w.Quorum.Linearize(proof) != nil {
		return false, nil
	}
	next, err := w.NextEvent(ctx)
	if err != nil {
		return false, err
	}
	w.at.NextEvent = next // a heartbeat has no backlog
	err = w.courier.post(ctx, []sender.Message{{ID: fmt.Sprint("heartbeat-", now.UnixMilli()), Time: now.UTC(), System: w.SystemID,
		Type: sender.BeatType, Severity: events.Info.String(), Summary: w.Controller + " has a quorum and judges health"}})
	return err == nil, err
}

// stepHeartbeat is step for a heartbeat channel.
func (w *worker) stepHeartbeat(ctx context.Context) time.Duration {
	problem, pause := "", beatEvery
	switch sent, err := w.beat(ctx); {
	case sent:
		w.failures = 0
	case err == nil || ctx.Err() != nil:
		return gather
	default:
		problem, pause = w.failed(err)
	}
	if err := w.save(ctx, problem); err != nil {
		w.Logger.Warn("failed to store the result of a heartbeat", "channel", w.channel.Name, "error", err)
	}
	return pause
}

// alertsBlocked reports whether a channel fails, and no working channel would deliver the alert about that. A SIEM does not stand
// in for a channel that people read. A tenant's failure counts only if no channel works, so that it cannot page the system's staff.
func alertsBlocked(all []Channel) bool {
	var working, failing []Channel
	for _, c := range all {
		switch {
		case c.kind() == sender.Heartbeat:
		case c.Problem == "":
			working = append(working, c)
		default:
			failing = append(failing, c)
		}
	}

	return slices.ContainsFunc(failing, func(f Channel) bool {
		return !slices.ContainsFunc(working, func(w Channel) bool { return f.tenant() != "" || w.announcesFailureOf(f) })
	})
}

func (c Channel) announcesFailureOf(other Channel) bool {
	e := alert.Raised.On(other.Name).With(alert.DetailType, channelFailing.Type)
	e.Severity = events.High
	return c.tenant() == "" && (!c.kind().IsSIEM() || other.kind().IsSIEM()) &&
		slices.ContainsFunc(c.Spec.Rules, func(r *clusterv1.ChannelRule) bool { return len(r.Owners) == 0 && matches(r, e) })
}
