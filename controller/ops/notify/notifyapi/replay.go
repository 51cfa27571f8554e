package notifyapi

import (
	"context"
	"math"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/ops/notify"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs/jobsapi"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/stored/storedapi"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// ChannelReplay names a range of the audit log. Without one, a replay sends the messages that are set aside.
type ChannelReplay struct {
	Since string `json:"since,omitempty" maxLength:"40" example:"24h" doc:"the number of the first event, a time, or an age"`
	Until string `json:"until,omitempty" maxLength:"40" doc:"the number of the last event, or the time or age before which the range ends"`
}

func (s *api) replayChannel(ctx context.Context, c notify.Channel, in *storedapi.WriteBody[ChannelReplay]) (
	_ *rest.One[jobsapi.Job], err error) {
	if in.Body == (ChannelReplay{}) {
		return jobsapi.One(s.notifier.Replay(ctx, c, nil))
	}
	r := notify.Range{To: math.MaxUint64}
	if r.From, err = s.position(ctx, "since", in.Body.Since, 0); err == nil && in.Body.Until != "" {
		r.To, err = s.position(ctx, "until", in.Body.Until, 1)
	}
	if err != nil {
		return nil, err
	}
	return jobsapi.One(s.notifier.Replay(ctx, c, &r))
}

// position returns the position at a time or an age, or the number of an event plus offset.
func (s *api) position(ctx context.Context, field, text string, offset uint64) (uint64, error) {
	text, now := strings.TrimSpace(text), s.notifier.Clock.Now()
	if seq, err := strconv.ParseUint(text, 10, 63); err == nil {
		return seq + offset, nil
	}
	if age, err := duration.Parse(text); err == nil {
		return s.notifier.FirstEventAt(ctx, now.Add(-age.Abs()))
	}
	if at, err := rest.TimeOf(now, text); err == nil {
		return s.notifier.FirstEventAt(ctx, at)
	}
	return 0, fault.New(fault.Invalid, "bad-range", "%s is %q, which is neither the number of an event nor a time", field, text).
		Do("write 1842, 24h, 2027-01-31 (UTC) or 2027-01-31T12:00:00Z")
}
