// Package auditarchive moves old audit events to the archive, and reads them back for searches, exports and proofs.
//
// Events move oldest first, in whole blocks of the Merkle tree. Each tenant's events go into segments under that
// tenant's key. Their leaf hashes go into segments of the system that are never deleted, so the tree stays provable
// after a tenant's events are shredded or have expired.
package auditarchive

import (
	"context"
	"encoding/binary"
	"time"

	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// A batch has at most batchEvents events and about batchBytes.
const (
	batchEvents = state.EventSpan
	batchBytes  = 8 << 20
)

// Source returns what moves audit events to the archive. Its receipt is the range of positions, as two uint64.
func Source() archive.Source {
	return archive.Source{Name: "auditEvents", Estimate: estimate, Next: nextBatch, Remove: remove}
}

// movable returns the range of positions that may leave the state: whole blocks from before the given time that the
// tree has hashed and a signed checkpoint covers.
func movable(ctx context.Context, q state.Querier, before time.Time) (from, to uint64, err error) {
	p, err := audit.ReadProgress(ctx, q)
	if err != nil {
		return 0, 0, err
	}
	end, err := p.FirstAtTime(ctx, q, before)
	return p.First, max(p.First, min(end, p.Hashed, p.Signed)/audit.Block*audit.Block), err
}

func estimate(ctx context.Context, q state.Querier, before time.Time) (int64, error) {
	from, to, err := movable(ctx, q, before)
	return int64(to - from), err
}

func nextBatch(ctx context.Context, q state.Querier, before, _ time.Time) (b archive.Batch, err error) {
	from, to, err := movable(ctx, q, before)
	if err != nil {
		return b, err
	}
	next, size, tenants := from, 0, map[string]bool{}
	for ; next < min(to, from+batchEvents) && size < batchBytes; next += audit.Block {
		block, err := readBlock(ctx, q, next)
		if err != nil {
			return b, err
		}
		for _, r := range block {
			tenants[r.Tenant], size = true, size+len(r.Data)
		}
		if len(tenants) >= archive.MaxSegments { // one block alone cannot reach that
			break
		}
		b.Records = append(b.Records, block...)
	}
	b.Count = int64(next - from)
	b.Receipt = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, from), next)
	return b, nil
}

// readBlock returns a record for each event of a block, and one with all its leaf hashes.
func readBlock(ctx context.Context, q state.Querier, first uint64) ([]archive.Record, error) {
	entries, err := state.ReadEntries(ctx, q, first, first+audit.Block)
	if err != nil {
		return nil, err
	}
	decoded, err := state.ReadEvents(ctx, q, first, audit.Block)
	if err != nil {
		return nil, err
	}
	if len(entries) != audit.Block {
		return nil, fault.New(fault.Internal, "audit-event-missing", "audit events are missing after position %d", first).
			Do("run `csm status --verify` to compare the controllers")
	}
	hashes := archive.Record{Kind: archive.AuditHashes, Key: first, Time: entries[0].Time}
	var records []archive.Record
	for i, entry := range entries {
		e, hash := decoded[i], entry.Hash()
		hashes.Data = append(hashes.Data, hash[:]...)
		records = append(records, archive.Record{Kind: archive.AuditEvents, Tenant: e.Tenant, Key: entry.Seq, Time: entry.Time,
			Terms: append(e.Terms(), correlationTerm(e.Correlation)), Body: refusalText(e),
			Data: append(binary.BigEndian.AppendUint64(nil, entry.Revision), entry.Body...)})
	}
	return append(records, hashes), nil
}

func correlationTerm(id string) string { return "correlation=" + id }

// entryOf decodes the record of an event. Its data is the revision as a uint64, and then the body as it was hashed.
func entryOf(r archive.Record) events.Entry {
	return events.Entry{Seq: r.Key, Time: r.Time, Revision: binary.BigEndian.Uint64(r.Data), Body: r.Data[8:]}
}

func remove(a *state.Apply, receipt []byte) error {
	if len(receipt) != 16 {
		return fault.New(fault.Invalid, "bad-receipt", "the range of archived audit events is malformed")
	}
	from, to := binary.BigEndian.Uint64(receipt), binary.BigEndian.Uint64(receipt[8:])
	p, err := audit.ReadProgress(a.Context(), a.Querier())
	if err != nil {
		return err
	}
	if from != p.First || to > p.Hashed {
		return fault.New(fault.Stale, "events-moved", "the audit log changed while it was archived").Do("try again")
	}
	return state.PruneEvents(a, to)
}
