package audit

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/audit/auditfile"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/partial"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// searchSteps bounds the read transactions of one page.
const searchSteps = 8

// Query is a search of the log.
type Query struct {
	events.Filter
	// Visible leaves out events that the caller may not see. It may be nil.
	Visible func(events.Event) bool
	// Limit is the size of the page, and Token is empty for the first page.
	Limit int
	Token string
}

// parseToken returns the position before which a search continues.
func parseToken(token string) (before uint64, err error) {
	if token == "" {
		return math.MaxUint64, nil
	}
	number, hasPrefix := strings.CutPrefix(token, "s")
	if before, err = strconv.ParseUint(number, 10, 63); err != nil || !hasPrefix {
		return 0, fault.New(fault.Invalid, "bad-token", "%.40q is no page token", token).Do("use the token of the previous page")
	}
	return before, nil
}

func formatToken(before uint64) string {
	if before == 0 {
		return ""
	}
	return "s" + strconv.FormatUint(before, 10)
}

// Search returns one page of events, newest first, and the token of the next page, which is empty at the end. A search
// that examines many events may return a short or empty page before the end.
func (l Log) Search(ctx context.Context, query Query) (found []events.Event, token string, err error) {
	before, err := parseToken(query.Token)
	if err != nil {
		return nil, "", err
	}
	for step := 0; step < searchSteps && before > 0 && len(found) < query.Limit; step++ {
		var more []events.Event
		if err := l.Store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
			more, before, err = l.searchStep(ctx, q, query.Filter, before, query.Limit-len(found))
			return err
		}); err != nil {
			return nil, "", err
		}
		if query.Visible != nil {
			more = slices.DeleteFunc(more, func(e events.Event) bool { return !query.Visible(e) })
		}
		found = append(found, more...)
	}
	return found, formatToken(before), l.openAll(ctx, found)
}

// openAll leaves a payload sealed if its key is shredded, or if the key is elsewhere and ctx allows partial results.
func (l Log) openAll(ctx context.Context, all []events.Event) (err error) {
	if l.Open == nil {
		return nil
	}
	for i, e := range all {
		if all[i], err = l.Open(ctx, e); err != nil && !fault.HasReason(err, "shredded") {
			if err := partial.Omit(ctx, cmp.Or(e.Tenant, events.TenantOf(e.Resource)), err); err != nil {
				return err
			}
		}
	}
	return nil
}

// searchStep searches the one place that holds the events just before a position: the state or the archive.
func (l Log) searchStep(ctx context.Context, q state.Querier, f events.Filter, before uint64, limit int) (found []events.Event,
	next uint64, err error) {
	b, err := state.ReadEventBounds(ctx, q)
	switch {
	case err != nil:
		return nil, 0, err
	case min(before, b.Next) > b.First:
		return state.SearchEvents(ctx, q, b, f, before, limit)
	case l.Archive != nil:
		return l.Archive.Search(ctx, q, f, min(before, b.First), limit)
	}
	return nil, 0, nil
}

// Event decodes a record that is not withheld. It adds the text of a refused command, which is not part of the record.
func (l Log) Event(ctx context.Context, r auditfile.Record) (events.Event, error) {
	e, err := r.Event()
	if err != nil || e.Result == events.OK || e.Message != "" {
		return e, err
	}
	err = l.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
		f := events.Filter{Tenant: e.Tenant, Result: e.Result, From: e.Time}
		found, _, err := l.searchStep(partial.Allow(ctx), q, f, e.Seq+1, 1)
		if len(found) == 1 && found[0].Seq == e.Seq {
			e.Message = found[0].Message
		}
		return err
	})
	return e, err
}
