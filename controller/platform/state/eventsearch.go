package state

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"iter"
	"maps"
	"math/bits"
	"slices"
	"sort"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
)

// The index divides the log into spans of 64 blocks. For each span and term it holds a bitmap of the blocks in which an
// event has that term. A block is indexed when it is complete, so a search always reads the newest one.
const (
	// EventBlock is the number of events in a block.
	EventBlock = 64
	// EventSpan is the number of events in a span.
	EventSpan = 64 * EventBlock
)

// openBlock collects the terms of the newest block. Indexing them together writes each shared term and each page once.
// After a restart or a rollback the terms are read from the rows again, so the state does not depend on this memory.
type openBlock struct {
	// events counts the events whose terms are collected.
	events int
	terms  map[string]struct{}
}

// add takes the next event, and indexes the block if that completes it.
func (o *openBlock) add(w querier, e events.Event) error {
	o.collect(e)
	if (e.Seq+1)%EventBlock != 0 {
		return nil
	}
	defer o.forget()
	if o.events < EventBlock {
		all, err := Collect(context.Background(), w, scanEvent, selectEvents+"WHERE seq >= ? ORDER BY seq", e.Seq+1-EventBlock)
		if err != nil {
			return err
		}
		for _, e := range all {
			o.collect(e)
		}
	}
	return o.write(w, e.Seq/EventBlock)
}

func (o *openBlock) collect(e events.Event) {
	if o.terms == nil {
		o.terms = make(map[string]struct{}, 2*EventBlock)
	}
	for _, term := range e.Terms() {
		o.terms[term] = struct{}{}
	}
	o.events++
}

// write lists a block under the collected terms, with one statement. Their order does not matter.
func (o *openBlock) write(w querier, block uint64) error {
	_, err := w.ExecContext(context.Background(), `INSERT INTO audit_index (span, term, blocks)
		SELECT ?, value, ? FROM json_each(?) WHERE true ON CONFLICT DO UPDATE SET blocks = blocks | excluded.blocks`,
		block/64, int64(1)<<(block%64), termKeys(maps.Keys(o.terms)))
	return err
}

func (o *openBlock) forget() { *o = openBlock{} }

// termKeys returns the keys of terms in the index, as a JSON array.
func termKeys(terms iter.Seq[string]) string {
	keys := []int64{}
	for term := range terms {
		sum := sha256.Sum256([]byte(term))
		keys = append(keys, int64(binary.BigEndian.Uint64(sum[:])))
	}
	list, _ := json.Marshal(keys) // numbers always encode
	return string(list)
}

// searchEffort bounds one call of SearchEvents, in queries, so that it ends within a read transaction.
const searchEffort = 4096

// SearchEvents returns up to limit events that f selects before position before, newest first. It has then examined all
// positions from next on. If next is 0, the log holds no more matches. If it is b.First, older ones may be in the archive.
// The result may be short or empty although more matches follow.
func SearchEvents(ctx context.Context, q Querier, b EventBounds, f events.Filter, before uint64, limit int) (
	found []events.Event, next uint64, err error,
) {
	low, next := b.First, min(before, b.Next)
	runs, err := b.splitAtSteps(ctx, q)
	if err != nil {
		return nil, 0, err
	}
	if !f.From.IsZero() {
		if low, err = runs.firstFrom(ctx, q, f.From); err != nil {
			return nil, 0, err
		}
	}
	if !f.To.IsZero() {
		high, err := runs.endBefore(ctx, q, f.To)
		if err != nil {
			return nil, 0, err
		}
		next = min(next, high)
	}
	s := eventSearch{q: q, filter: f, substring: f.Substring(), limit: limit, open: b.Next / EventBlock}
	for _, anyOf := range f.Terms() {
		s.keys = append(s.keys, termKeys(slices.Values(anyOf)))
	}
	for next > low && len(s.found) < limit && s.effort < searchEffort {
		if next, err = s.span(ctx, low, next); err != nil {
			return nil, 0, err
		}
	}
	if next <= low && low > b.First { // all older events are before f.From
		next = 0
	}
	return s.found, next, nil
}

// FirstAtTime returns the position up to which the events happened before a time. An event that a wrong clock dated later counts too,
// once an event since the last step of the clock is old enough.
func (b EventBounds) FirstAtTime(ctx context.Context, q Querier, at time.Time) (uint64, error) {
	runs, err := b.splitAtSteps(ctx, q)
	if err != nil {
		return 0, err
	}

	newest := runs[len(runs)-1]
	if first, err := newest.firstWith(ctx, q, "time", at.UnixMilli()); err != nil || first > newest.First {
		return first, err
	}
	return runs.firstFrom(ctx, q, at)
}

// eventRuns are the parts of the log between the steps of the clock, oldest first. Time grows within each. There is at least one.
type eventRuns []EventBounds

func (b EventBounds) splitAtSteps(ctx context.Context, q Querier) (runs eventRuns, err error) {
	starts, err := Collect(ctx, q, func(row Scanner) (seq uint64, err error) {
		err = row.Scan(&seq)
		return seq, err
	}, "SELECT next_event FROM clock_steps WHERE next_event > ? AND next_event < ? ORDER BY idx", b.First, b.Next)

	for _, start := range starts {
		runs, b.First = append(runs, EventBounds{First: b.First, Next: start}), start
	}
	return append(runs, b), err
}

// firstFrom returns the position of the first event that is dated at or after a time, or the end of the log.
func (runs eventRuns) firstFrom(ctx context.Context, q Querier, at time.Time) (first uint64, err error) {
	for _, run := range runs {
		if first, err = run.firstWith(ctx, q, "time", at.UnixMilli()); err != nil || first < run.Next {
			break
		}
	}
	return first, err
}

// endBefore returns the position after the last event that is dated at or before a time, or the start of the log.
func (runs eventRuns) endBefore(ctx context.Context, q Querier, at time.Time) (end uint64, err error) {
	for _, run := range slices.Backward(runs) {
		if end, err = run.firstWith(ctx, q, "time", at.UnixMilli()+1); err != nil || end > run.First {
			break
		}
	}
	return end, err
}

// firstWith returns the first position at which a column is at least value. The column must grow with the position.
func (b EventBounds) firstWith(ctx context.Context, q Querier, column string, value int64) (_ uint64, err error) {
	n := sort.Search(int(b.Next-b.First), func(i int) bool {
		var have int64
		if err == nil {
			err = q.QueryRowContext(ctx, "SELECT "+column+" FROM audit_events WHERE seq = ?", b.First+uint64(i)).Scan(&have)
		}
		return have >= value
	})
	return b.First + uint64(n), err
}

type eventSearch struct {
	q      Querier
	filter events.Filter
	// keys holds the termKeys of each list of the filter's terms.
	keys      []string
	substring []byte
	limit     int
	// open is the block that is not yet indexed.
	open   uint64
	found  []events.Event
	effort int
}

// span searches the span that holds position before-1, down to low at most. It returns where the search continues.
func (s *eventSearch) span(ctx context.Context, low, before uint64) (uint64, error) {
	span := (before - 1) / EventSpan
	blocks := ^uint64(0)
	for _, keys := range s.keys {
		s.effort++
		bitmaps, err := Collect(ctx, s.q, func(row Scanner) (bitmap int64, err error) {
			err = row.Scan(&bitmap)
			return bitmap, err
		}, "SELECT blocks FROM json_each(?) CROSS JOIN audit_index ON span = ? AND term = value", keys, span)
		if err != nil {
			return 0, err
		}
		var have int64
		for _, bitmap := range bitmaps {
			have |= bitmap
		}
		if blocks &= uint64(have); blocks == 0 {
			break
		}
	}
	if s.open/64 == span {
		blocks |= 1 << (s.open % 64)
	}
	for blocks != 0 {
		newest := bits.Len64(blocks) - 1
		blocks &^= 1 << newest
		start := span*EventSpan + uint64(newest)*EventBlock
		if err := s.block(ctx, max(start, low), min(start+EventBlock, before)); err != nil {
			return 0, err
		}
		if len(s.found) == s.limit {
			return s.found[s.limit-1].Seq, nil
		}
	}
	return max(span*EventSpan, low), nil
}

func (s *eventSearch) block(ctx context.Context, from, to uint64) error {
	if from >= to {
		return nil
	}
	s.effort++
	rows, err := s.q.QueryContext(ctx, selectEvents+"WHERE seq >= ?1 AND seq < ?2 AND (?3 IS NULL OR instr(body, ?3) > 0) "+
		"ORDER BY seq DESC",
		from, to, s.substring)
	if err != nil {
		return err
	}
	defer rows.Close()
	for len(s.found) < s.limit && rows.Next() {
		e, err := scanEvent(rows)
		if err != nil {
			return err
		}
		if s.filter.Match(e) {
			s.found = append(s.found, e)
		} else if e.Seq%8 == 0 { // decoding a few events costs as much as a query
			s.effort++
		}
	}
	return rows.Err()
}
