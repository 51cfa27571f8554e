package era

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/ops/restore/ended"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// recordTimeout bounds the reading of the record, because a store may be lost with the controllers.
const recordTimeout = 5 * time.Minute

// ReadRecord reads what has ended since the state, from the given places and from the destinations of the configuration. Call it
// before Begin, with an unsealed keyring.
func (r *Era) ReadRecord(ctx context.Context, places ...backup.Place) backup.Record {
	ctx, cancel := context.WithTimeout(ctx, recordTimeout)
	defer cancel()

	// A state from a restore that lacked the record still lacks that part, until a person has reviewed it.
	applied := r.Store.Applied()
	lacking, lackErr := state.Read(ctx, r.Store, ended.LackingRestore)
	from := applied
	if lacking.Held {
		from = lacking.SourceIndex()
	}

	o, err := r.cfg.Backup.Options(r.cfg.S3, r.in.SystemID)
	record := backup.ReadRecord(ctx, append(places, o.Choices...), r.Domain.Keyring, r.in.SystemID, from)
	record.Entries = slices.DeleteFunc(record.Entries, func(e state.JournalEntry) bool { return e.Index >= lacking.Index && e.Index <= applied })
	if err != nil {
		record.Problems = append(record.Problems, "a destination of the configuration cannot be read: "+err.Error())
	}
	if lackErr != nil {
		record.Problems = append(record.Problems, "the report of the previous restore cannot be read: "+lackErr.Error())
	}

	r.log.floor = record.Last
	if record.Last <= from { // only older parts
		record.Last = record.Through
	}
	return record
}

// EndAccess ends again the access that a record names. Call it after Begin.
func (r *Era) EndAccess(ctx context.Context, record backup.Record, actor string) (ended.Report, error) {
	reach := ended.Report{Through: record.Through, Time: record.Time, HasGap: record.Last > record.Through, Problems: record.Problems}
	return r.repeater.Repeat(ctx, r.log, record.Entries, reach, actor)
}
