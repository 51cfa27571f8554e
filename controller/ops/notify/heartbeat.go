package notify

import (
	"context"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/notify/sender"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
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

// beat sends a heartbeat if health was judged in the last minute, and a majority answers now. A beat is never queued,
// because a late one would hide an outage.
func (w *worker) beat(ctx context.Context) (sent bool, err error) {
	now := w.Clock.Now()
	if now.Sub(time.Unix(0, w.judged.Load())) > beatEvery {
		return false, nil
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
