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

// Unnumbered is the Seq of a row of an earlier release that is not yet converted.
const Unnumbered = math.MaxUint64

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

// cursor is where a search continues: before a position, or before a revision among rows that had no position yet.
type cursor struct {
	before     uint64
	byRevision bool
}

func parseCursor(token string) (c cursor, err error) {
	if token == "" {
		return cursor{before: math.MaxUint64}, nil
	}
	number, positioned := strings.CutPrefix(token, "s")
	if c.before, err = strconv.ParseUint(number, 10, 63); err != nil {
		return c, fault.New(fault.Invalid, "bad-token", "%.40q is no page token", token).Do("use the token of the previous page")
	}
	c.byRevision = !positioned
	return c, nil
}

func (c cursor) token() string {
	switch {
	case c.before == 0:
		return ""
	case c.byRevision:
		return strconv.FormatUint(c.before, 10)
	}
	return "s" + strconv.FormatUint(c.before, 10)
}

// Search returns one page of events, newest first, and the token of the next page, which is empty at the end. A search
// that examines many events may return a short or empty page before the end.
func (l Log) Search(ctx context.Context, query Query) (found []events.Event, token string, err error) {
	c, err := parseCursor(query.Token)
	if err != nil {
		return nil, "", err
	}
	for step := 0; step < searchSteps && c.before > 0 && len(found) < query.Limit; step++ {
		var more []events.Event
		if err := l.Store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
			more, c, err = l.searchStep(ctx, q, query.Filter, c, query.Limit-len(found))
			return err
		}); err != nil {
			return nil, "", err
		}
		if query.Visible != nil {
			more = slices.DeleteFunc(more, func(e events.Event) bool { return !query.Visible(e) })
		}
		found = append(found, more...)
	}
	return found, c.token(), l.openAll(ctx, found)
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

// searchStep searches the one place that holds the events just before c: the state, the archive or the old rows.
func (l Log) searchStep(ctx context.Context, q state.Querier, f events.Filter, c cursor, limit int) ([]events.Event,
	cursor, error) {
	b, err := state.ReadEventBounds(ctx, q)
	if err != nil {
		return nil, c, err
	}
	if c.byRevision && b.InForce { // the rows may have been converted since the last page
		seq, err := b.FirstAtRevision(ctx, q, c.before)
		if err != nil {
			return nil, c, err
		}
		if seq > b.First || !b.Converting {
			c = cursor{before: seq}
		}
	}
	var found []events.Event
	switch {
	case c.before == 0:
	case b.InForce && !c.byRevision && min(c.before, b.Next) > b.First:
		found, c.before, err = state.SearchEvents(ctx, q, b, f, c.before, limit)
	case !b.InForce || b.Converting:
		if !c.byRevision {
			c = cursor{before: math.MaxUint64, byRevision: true}
		}
		found, c.before, err = l.Store.LegacyEvents(ctx, q, f, c.before, limit)
		for i := range found {
			found[i].Seq = Unnumbered
		}
	case l.Archive != nil:
		found, c.before, err = l.Archive.Search(ctx, q, f, min(c.before, b.First), limit)
	default:
		c.before = 0
	}
	return found, c, err
}

// Event decodes a record that is not withheld. It adds the text of a refused command, which is not part of the record.
func (l Log) Event(ctx context.Context, r auditfile.Record) (events.Event, error) {
	e, err := r.Event()
	if err != nil || e.Result == events.OK || e.Message != "" {
		return e, err
	}
	err = l.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
		f := events.Filter{Tenant: e.Tenant, Result: e.Result, From: e.Time}
		found, _, err := l.searchStep(partial.Allow(ctx), q, f, cursor{before: e.Seq + 1}, 1)
		if len(found) == 1 && found[0].Seq == e.Seq {
			e.Message = found[0].Message
		}
		return err
	})
	return e, err
}
