package notify

import (
	"context"
	"slices"
	"strconv"

	"github.com/cassandra-security-manager/csm/controller/ops/notify/alert"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/sender"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
)

// maxSkippedPages bounds the search for the ends of alerts among skipped events.
const maxSkippedPages = 100

func (w *worker) isOwnSkip(e events.Event) bool {
	return e.Type == channelSkipped.Name && e.Resource == w.channel.Name && e.Result == events.OK
}

// skippedEnds returns the ends of alerts that a PagerDuty channel has skipped, because nothing else resolves their incidents.
// It only logs a failure: a skip must also get a channel past events that cannot be read.
func (w *worker) skippedEnds(ctx context.Context, skip events.Event) []sender.Message {
	if w.channel.kind() != sender.PagerDuty {
		return nil
	}
	s := endSearch{worker: w}
	if err := s.search(ctx, skip); err != nil {
		w.Logger.Warn("failed to read skipped events; some incidents may stay open", "channel", w.channel.Name, "error", err)
	}
	return s.ends
}

// endSearch collects the first end of each alert. The channel has opened no incident after that.
type endSearch struct {
	*worker
	pages int
	ends  []sender.Message
}

func (s *endSearch) search(ctx context.Context, skip events.Event) error {
	// A skip of no events records neither position.
	from, _ := strconv.ParseUint(skip.Before["nextEvent"], 10, 64)
	to, _ := strconv.ParseUint(skip.After["nextEvent"], 10, 64)
	for ; from < to && s.pages < maxSkippedPages; from += eventPage {
		s.pages++
		page, err := s.Audit.Events(ctx, from, int(min(to-from, eventPage)))
		for i := 0; i < len(page) && err == nil; i++ {
			err = s.examine(ctx, page[i])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *endSearch) examine(ctx context.Context, e events.Event) error {
	if s.isOwnSkip(e) {
		return s.search(ctx, e)
	}
	if e.Type != alert.Resolved.Name {
		return nil
	}
	m, selected, err := s.messageFor(ctx, s.channel, e)
	if err == nil && selected && !slices.ContainsFunc(s.ends, func(end sender.Message) bool { return end.Alert == m.Alert }) {
		s.ends = append(s.ends, m)
	}
	return err
}
