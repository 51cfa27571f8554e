package auditarchive

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/audit/auditfile"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/partial"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// searchEffort bounds one call of Search, in records read, so that it ends within a read transaction. Asking a
// segment's terms costs about as much as termsEffort records.
const (
	searchEffort = 16 * batchEvents
	termsEffort  = 32
	// ledgerEffort is added for a segment on Cassandra, whose terms may cost a round trip.
	ledgerEffort = 256
)

// Reader implements audit.Archive.
type Reader struct{ Archive *archive.Archive }

var _ audit.Archive = Reader{}

// Records implements audit.Archive. It returns none if the segment with the block's hashes was abandoned.
func (r Reader) Records(ctx context.Context, q state.Querier, from, to uint64) (out []auditfile.Record, err error) {
	block := from / audit.Block * audit.Block
	hashes, err := r.read(ctx, q, archive.AuditHashes, block, block+1)
	if err != nil || len(hashes) == 0 {
		return nil, err
	}
	for seq := from; seq < to; seq++ {
		hash := tlog.Hash(hashes[0].Data[(seq-block)*tlog.HashSize:])
		out = append(out, auditfile.Record{Entry: events.Entry{Seq: seq}, Hash: hash})
	}
	kept, err := r.read(ctx, q, archive.AuditEvents, from, to)
	for _, record := range kept {
		out[record.Key-from].Entry = entryOf(record)
	}
	return out, err
}

// read returns the records of a kind with from <= key < to.
func (r Reader) read(ctx context.Context, q state.Querier, kind archive.Kind, from, to uint64) (out []archive.Record, err error) {
	segments, err := archive.Segments(ctx, q, archive.Query{Kind: kind, FromKey: from, BeforeKey: to})
	if err != nil {
		return nil, err
	}
	for _, s := range segments {
		all, err := r.Archive.Records(ctx, s)
		if fault.HasReason(err, keyring.ReasonElsewhere) { // the events are withheld; their hashes belong to the system
			continue
		}
		if err != nil {
			return nil, err
		}
		out = append(out, slices.DeleteFunc(all, func(r archive.Record) bool { return r.Key < from || r.Key >= to })...)
	}
	return out, nil
}

// Search implements audit.Archive.
func (r Reader) Search(ctx context.Context, q state.Querier, f events.Filter, before uint64, limit int) (
	found []events.Event, next uint64, err error,
) {
	if before == 0 {
		return nil, 0, nil
	}
	query, terms := archive.Query{Kind: archive.AuditEvents, BeforeKey: before, From: f.From, To: f.To}, f.Terms()
	if f.Tenant != "" {
		query.Tenant = &f.Tenant
	}
	if f.Correlation != "" {
		terms = append(terms, []string{correlationTerm(f.Correlation)})
	}
	segments, err := archive.Segments(ctx, q, query)
	if err != nil {
		return nil, 0, err
	}
	effort := 0
	// The segments of different tenants overlap. They come by descending last key, so all positions after a segment's
	// last key have been examined when its turn comes.
	for _, s := range segments {
		if len(found) == limit && s.LastKey < found[limit-1].Seq {
			break
		}
		if effort > searchEffort && s.LastKey+1 < before {
			return slices.DeleteFunc(found, func(e events.Event) bool { return e.Seq <= s.LastKey }), s.LastKey + 1, nil
		}
		filter, err := r.Archive.Terms(ctx, s)
		if err := partial.Omit(ctx, s.Tenant, err); err != nil {
			return nil, 0, err
		}
		if s.InLedger {
			effort += ledgerEffort
		}
		lacksAll := func(anyOf []string) bool {
			return !slices.ContainsFunc(anyOf, func(term string) bool { return filter.MayHave(term) })
		}
		if effort += termsEffort; err != nil || slices.ContainsFunc(terms, lacksAll) {
			continue
		}
		effort += s.Records
		more, err := r.matches(ctx, s, f, before, limit)
		if err != nil {
			return nil, 0, err
		}
		found = append(found, more...)
		slices.SortFunc(found, func(a, b events.Event) int { return cmp.Compare(b.Seq, a.Seq) })
		found = found[:min(len(found), limit)]
	}
	if len(found) == limit {
		next = found[limit-1].Seq
	}
	return found, next, nil
}

// matches returns the newest events of a segment that f selects before a position.
func (r Reader) matches(ctx context.Context, s archive.Segment, f events.Filter, before uint64, limit int) ([]events.Event, error) {
	records, err := r.Archive.Records(ctx, s)
	if err != nil {
		return nil, err
	}
	var found []events.Event
	var texts map[uint64][]byte
	substring := f.Substring()
	for _, record := range slices.Backward(records) {
		if record.Key >= before || !bytes.Contains(record.Data, substring) {
			continue
		}
		e, err := r.decode(ctx, s, record, &texts)
		if err != nil {
			return nil, err
		}
		if !f.Match(e) {
			continue
		}
		if found = append(found, e); len(found) == limit {
			break
		}
	}
	return found, nil
}
