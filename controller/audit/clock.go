package audit

import (
	"context"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// minJump is the smallest step of the clock that is an event. Time daemons routinely make smaller ones.
const minJump = time.Minute

var clockJumped = events.Type{Name: "clock.jump", Severity: events.High, Security: true,
	Doc: "The clock of a controller was set forward or back by more than a minute."}

// ClockWatch notices steps of a controller's wall clock by comparing it with the monotonic clock, which cannot be set.
type ClockWatch struct {
	Events     *events.Recorder
	Controller string

	wall, monotonic time.Time
}

// Observe takes one reading of both clocks.
func (w *ClockWatch) Observe(ctx context.Context, wall, monotonic time.Time) {
	wall = wall.Round(0)
	jump := (wall.Sub(w.wall) - monotonic.Sub(w.monotonic)).Round(time.Second)
	if !w.wall.IsZero() && jump.Abs() > minJump {
		e := clockJumped.On(resource.Controller(w.Controller)).Changed(
			events.Values{"time": wall.Add(-jump).UTC().Format(time.RFC3339)}, events.Values{"time": wall.UTC().Format(time.RFC3339)})
		e.Message = fmt.Sprintf("the clock of %s jumped by %s", w.Controller, jump)
		w.Events.Record(ctx, e)
	}
	w.wall, w.monotonic = wall, monotonic
}
