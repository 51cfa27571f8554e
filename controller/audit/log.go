package audit

import (
	"context"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/cassandra-security-manager/csm/controller/audit/auditfile"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Exported is recorded for each response of an export, because a client can begin anywhere.
var Exported = events.Type{Name: "audit.export", Severity: events.Low, Security: true,
	Doc: "Audit events were exported. A large export has one such event for each megabyte."}

// Archive holds the events before state.EventBounds.First. It moves whole blocks, and only those before Progress.Hashed.
// q is the read transaction in which the caller saw those bounds.
type Archive interface {
	// Records returns the positions from <= Seq < to in order and without gaps. They lie within one block. A record whose
	// event was deleted, is shredded or is readable only in other regions has only its Seq and Hash.
	Records(ctx context.Context, q state.Querier, from, to uint64) ([]auditfile.Record, error)
	// Search returns up to limit events that f selects before position before, newest first. It has then examined all
	// positions from next on; next is 0 at the end. It may stop early to bound its work, but next must be less than before.
	Search(ctx context.Context, q state.Querier, f events.Filter, before uint64, limit int) (found []events.Event,
		next uint64, err error)
}

// Log reads the audit log, wherever its events are.
type Log struct {
	Store *state.Store
	// Archive may be nil if events never leave the state.
	Archive Archive
	// Open puts back the payloads of an event of a tenant that is bound to regions. If it is nil, they stay sealed.
	Open func(context.Context, events.Event) (events.Event, error)
}

func errMissing(seq uint64) error {
	return fault.New(fault.Internal, "audit-event-missing", "audit event %d is missing", seq).
		Do("run `csm status --verify` to compare the controllers, and check the archive")
}

// records returns the positions from <= Seq < to, which lie within one block.
func (l Log) records(ctx context.Context, q state.Querier, p Progress, from, to uint64) (out []auditfile.Record,
	err error) {
	if from < p.First && l.Archive != nil {
		out, err = l.Archive.Records(ctx, q, from, to)
	} else {
		var entries []events.Entry
		entries, err = state.ReadEntries(ctx, q, from, to)
		for _, e := range entries {
			out = append(out, auditfile.Record{Entry: e, Hash: e.Hash()})
		}
	}
	if err != nil {
		return nil, err
	}
	for i := range to - from {
		if i >= uint64(len(out)) || out[i].Seq != from+i {
			return nil, errMissing(from + i)
		}
	}
	return out, nil
}

// Records returns the positions from from on, up to the end of their block but not beyond to.
func (l Log) Records(ctx context.Context, from, to uint64) ([]auditfile.Record, error) {
	return state.Read(ctx, l.Store, func(ctx context.Context, q state.Querier) ([]auditfile.Record, error) {
		p, err := ReadProgress(ctx, q)
		if err != nil {
			return nil, err
		}
		if from >= to || to > p.Next {
			return nil, fault.New(fault.NotFound, "no-audit-event",
				"the audit log has %d events, numbered from 0, and none at %d", p.Next, max(from, to-1)).
				Do("take the number from the column SEQ of `csm audit search`")
		}
		return l.records(ctx, q, p, from, min(to, (from/Block+1)*Block))
	})
}

// withTree calls read with the tree, which covers at least size events.
func (l Log) withTree(ctx context.Context, size uint64, read func(tlog.HashReader) error) error {
	return l.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
		p, err := ReadProgress(ctx, q)
		if err != nil {
			return err
		}
		if size > p.Checkpointed {
			return fault.New(fault.NotFound, "beyond-tree", "the audit tree has %d events, not %d", p.Checkpointed, size).
				Do("use the size of a checkpoint from `csm audit checkpoint`")
		}
		return read(&tree{ctx: ctx, q: q, leaves: func(ctx context.Context, block uint64) ([]tlog.Hash, error) {
			records, err := l.records(ctx, q, p, block*Block, min((block+1)*Block, p.Next))
			hashes := make([]tlog.Hash, len(records))
			for i, r := range records {
				hashes[i] = r.Hash
			}
			return hashes, err
		}})
	})
}

// Root returns the root of the tree of the first size events.
func (l Log) Root(ctx context.Context, size uint64) (root tlog.Hash, err error) {
	err = l.withTree(ctx, size, func(t tlog.HashReader) (err error) {
		root, err = tlog.TreeHash(int64(size), t)
		return err
	})
	return root, err
}

// ProveInclusion returns the proof that event seq is in the tree of the first size events (RFC 6962, section 2.1.1).
func (l Log) ProveInclusion(ctx context.Context, seq, size uint64) (proof tlog.RecordProof, err error) {
	if seq >= size {
		return nil, fault.New(fault.Invalid, "bad-proof-range", "event %d is not in a tree of size %d", seq, size).
			Do("use a newer checkpoint")
	}
	err = l.withTree(ctx, size, func(t tlog.HashReader) (err error) {
		proof, err = tlog.ProveRecord(int64(size), int64(seq), t)
		return err
	})
	return proof, err
}

// ProveConsistency returns the proof that the tree of size to begins with the tree of size from (RFC 6962, section 2.1.2).
func (l Log) ProveConsistency(ctx context.Context, from, to uint64) (proof tlog.TreeProof, err error) {
	if from < 1 || from > to {
		return nil, fault.New(fault.Invalid, "bad-proof-range", "from must be between 1 and %d", to).
			Do("use the sizes of two checkpoints")
	}
	err = l.withTree(ctx, to, func(t tlog.HashReader) (err error) {
		proof, err = tlog.ProveTree(int64(to), int64(from), t)
		return err
	})
	return proof, err
}
